"""A headless Chromium that does what its user would, driven through a pipe."""

import base64
import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import time


class Browser:
    """Use it in a `with` statement."""

    def __enter__(self):
        self.profile = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        commands, self.to_browser = os.pipe()
        self.from_browser, answers = os.pipe()
        as_root = ["--no-sandbox"] if os.geteuid() == 0 else []
        # It reads its commands from descriptor 3, and answers on 4. dash knows no descriptor above 9.
        self.process = subprocess.Popen(
            ["bash", "-c", f'exec "$@" 3<&{commands} 4>&{answers}', "bash", shutil.which("chromium"),
             "--headless", "--disable-gpu", "--disable-background-networking", "--no-first-run",
             "--hide-scrollbars",
             # Preparing the address bar's popups would take half of the work of a start.
             "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup",
             "--disable-dev-shm-usage", "--remote-debugging-pipe",
             f"--user-data-dir={self.profile.name}", *as_root, "about:blank"],
            pass_fds=(commands, answers), stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        os.close(commands)
        os.close(answers)
        self.buffer = b""
        self.last = 0
        self.session = None
        self.problems = []
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Log"):
            self.call(domain + ".enable")
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        os.close(self.to_browser)
        os.close(self.from_browser)
        self.profile.cleanup()

    def next_message(self):
        while b"\0" not in self.buffer:
            more = os.read(self.from_browser, 1 << 16)
            if not more:
                raise EOFError("the browser has ended")
            self.buffer += more
        text, self.buffer = self.buffer.split(b"\0", 1)
        message = json.loads(text)
        if message.get("method") in ("Runtime.exceptionThrown", "Log.entryAdded"):
            self.problems.append(message["params"])
        return message

    def call(self, method, **parameters):
        self.last += 1
        command = {"id": self.last, "method": method, "params": parameters}
        if self.session:
            command["sessionId"] = self.session
        os.write(self.to_browser, json.dumps(command).encode() + b"\0")
        while (message := self.next_message()).get("id") != self.last:
            pass
        if "error" in message:
            raise RuntimeError(f"{method}: {message['error']}")
        return message["result"]

    def wait_for_page(self):
        while self.next_message().get("method") != "Page.loadEventFired":
            pass

    def open(self, address):
        self.call("Page.navigate", url=address)
        self.wait_for_page()

    def run(self, script):
        """Runs a script as the page's own, and returns what it returns or promises."""
        result = self.call("Runtime.evaluate", expression=script, awaitPromise=True,
                           returnByValue=True)
        if "exceptionDetails" in result:
            raise RuntimeError(result["exceptionDetails"])
        return result["result"].get("value")

    def click(self, selector):
        """Clicks something that leads to another page."""
        self.run(f"document.querySelector({json.dumps(selector)}).click()")
        self.wait_for_page()

    def press(self, selector, key, typed=""):
        """Gives an element the focus, types a text, and presses Enter or the space bar."""
        self.run(f"document.querySelector({json.dumps(selector)}).focus()")
        if typed:
            self.call("Input.insertText", text=typed)
        text = {"Enter": "\r", " ": " "}[key]
        for kind in "keyDown", "keyUp":
            self.call("Input.dispatchKeyEvent", type=kind, key=key, text=text,
                      windowsVirtualKeyCode=ord(text))

    def double_click(self, selector, pause):
        """Clicks twice at the place of an element, as a mouse does, whatever is there by the second time."""
        box = self.run(f"document.querySelector({json.dumps(selector)}).getBoundingClientRect().toJSON()")
        place = {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2, "button": "left"}
        for count in 1, 2:
            for kind in "mousePressed", "mouseReleased":
                self.call("Input.dispatchMouseEvent", type=kind, clickCount=count, **place)
            time.sleep(pause)

    def wait_until(self, condition):
        """Waits until a script returns true, without asking more often than the page changes."""
        self.run(f"new Promise(done => {{ const look = () => ({condition}) ? done() :"
                 " requestAnimationFrame(look); look(); })")

    def wait_for_text(self, text, selector="body"):
        """Waits until an element has a text, also across pages that go on by themselves."""
        script = f"document.querySelector({json.dumps(selector)})?.innerText ?? ''"
        end, seen = time.monotonic() + 60, ""
        while text not in seen:
            assert time.monotonic() < end, f"no {text!r} in {seen!r}"
            time.sleep(0.05)
            with contextlib.suppress(RuntimeError):  # the page was just left
                seen = self.run(script)

    def look(self, width=1280, height=900, scheme="light"):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": scheme},
                            {"name": "prefers-reduced-motion", "value": "reduce"}])

    def screenshot(self, path, whole=False):
        data = self.call("Page.captureScreenshot", captureBeyondViewport=whole)["data"]
        with open(path, "wb") as file:
            file.write(base64.b64decode(data))

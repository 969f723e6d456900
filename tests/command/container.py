"""Boots Debian with systemd in a container, as root.

The container has its own namespaces of every kind but time, and its root is an unprivileged user of
the host. Its files are in memory. On the host, it owns nothing but one new cgroup."""

import contextlib
import os
import pathlib
import platform
import shutil
import subprocess
import tempfile
import time

FIRST_USER = 0x5CE10000  # in the range that systemd reserves for containers

# It reads the image from its standard input.
BOOT = """
mount -t tmpfs -o mode=755 root /mnt
cd /mnt
tar -x
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 dev dev
for device in null zero full random urandom tty; do
    touch dev/$device
    mount --bind /dev/$device dev/$device
done
mkdir dev/pts
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . mnt
umount --lazy /mnt
mount --make-rshared /
echo isolated
exec env -i container=skein /lib/systemd/systemd --unit=multi-user.target </dev/null >/dev/null
"""


def eventually(condition):
    deadline = time.monotonic() + 180
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError("the condition has not become true")
        time.sleep(0.2)


def own_cgroup():
    """Returns the folder of this process in the unified hierarchy, or None."""
    mounts = subprocess.run(["findmnt", "-nlo", "TARGET", "-t", "cgroup2"], capture_output=True, text=True).stdout
    path = pathlib.Path("/proc/self/cgroup").read_text().partition("0::")[2].strip()
    return pathlib.Path(mounts.split()[0] + path) if mounts else None


def missing_requirement():
    """Returns what this machine lacks for a container, or None."""
    if os.geteuid() != 0:
        return "root"
    if not shutil.which("debootstrap"):
        return "debootstrap"
    if not own_cgroup() or not os.access(own_cgroup(), os.W_OK):
        return "a writable cgroup2 hierarchy"
    if subprocess.run(["unshare", "--map-root-user", "--pid", "--fork", "--mount-proc", "true"]).returncode != 0:
        return "user namespaces"
    return None


def make_image(image):
    """Downloads the release that the host runs, so that programs of the host run in it."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    with tempfile.TemporaryDirectory(dir=image.parent) as folder:
        # With its own namespace, an interrupted debootstrap leaves no mounts in the folder.
        subprocess.run(["unshare", "--mount", "debootstrap", "--variant=minbase", "--include=systemd,dbus",
                        release, f"{folder}/root"], stdout=subprocess.DEVNULL, check=True)
        subprocess.run(["tar", "-cf", f"{folder}/image", "-C", f"{folder}/root", "--numeric-owner",
                        "--exclude=./dev/*", "--exclude=*.deb", "."], check=True)
        os.rename(f"{folder}/image", image)


@contextlib.contextmanager
def user_namespace():
    """Yields the id of a process in a new user namespace."""
    with subprocess.Popen(["unshare", "--user", "sh", "-c", "echo; exec cat"],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        for name in ("uid_map", "gid_map"):
            pathlib.Path(f"/proc/{holder.pid}/{name}").write_text(f"0 {FIRST_USER} 65536")
        yield holder.pid


@contextlib.contextmanager
def delegated_cgroup():
    group = own_cgroup() / f"skein-test-{os.getpid()}"
    group.mkdir()
    try:
        for name in (".", "cgroup.procs", "cgroup.subtree_control", "cgroup.threads"):
            os.chown(group / name, FIRST_USER, FIRST_USER)
        yield group
    finally:
        eventually(lambda: "populated 0" in (group / "cgroup.events").read_text())
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)


class Container:
    def __init__(self, init):
        self.enter = ["nsenter", "--all", "--target", init, "env", "-i", "PATH=/usr/sbin:/usr/bin"]

    def run(self, script, input=b"", check=True):
        """Runs a shell script as the container's root, and returns its output and errors."""
        end = subprocess.run([*self.enter, "sh", "-ec", script], input=input,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if check and end.returncode != 0:
            raise AssertionError(f"{script}: {end.stdout.decode()}")
        return end.stdout.decode().strip()

    def write(self, path, content, mode="644"):
        self.run(f"mkdir -p $(dirname {path}); cat > {path}; chmod {mode} {path}", content)


@contextlib.contextmanager
def booted(image):
    """Yields a Container. All of its processes are killed afterwards, or when this process dies."""
    with user_namespace() as holder, delegated_cgroup() as group, open(image, "rb") as archive:
        command = (f"nsenter --user --target {holder} setpriv --pdeathsig KILL "
                   "unshare --mount --pid --net --ipc --uts --cgroup --kill-child sh -ec").split()
        with subprocess.Popen([*command, BOOT], stdin=archive, stdout=subprocess.PIPE, cwd="/",
                              env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}, start_new_session=True,
                              preexec_fn=lambda: (group / "cgroup.procs").write_text("0")) as parent:
            try:
                if parent.stdout.readline() != b"isolated\n":
                    raise RuntimeError("the container could not be set up")
                container = Container(subprocess.check_output(["pgrep", "-P", str(parent.pid)], text=True).strip())
                eventually(lambda: container.run("systemctl is-active multi-user.target", check=False) == "active")
                yield container
            finally:
                parent.kill()

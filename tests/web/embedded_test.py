#!/usr/bin/env python3
"""Reads the dashboard of a service that has started it: embedded_test.py <example_dashboard>"""

import http.cookiejar
import subprocess
import sys
import tempfile
import urllib.parse
import urllib.request

from dashboard import Page

with tempfile.TemporaryDirectory() as folder:
    service = subprocess.Popen([sys.argv[1]], cwd=folder, stdout=subprocess.PIPE, text=True)
    try:
        link = service.stdout.readline().strip()
        browser = urllib.request.build_opener(
            urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))
        inside = urllib.parse.urljoin(link, Page(browser.open(link).read().decode()).links[-1])
        browser.open(inside).read()
        pages = {"./": "emails", "queue?name=emails": "ann@", "style.css": "color-scheme"}
        for page, text in pages.items():
            found = browser.open(urllib.parse.urljoin(inside, page)).read().decode()
            if text not in found:
                sys.exit(f"{page} has no {text!r}:\n{found}")
    finally:
        service.terminate()
    sys.exit(service.wait(60))

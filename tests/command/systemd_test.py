#!/usr/bin/env python3
"""Installs the units and the package's scripts under a real systemd: systemd_test.py <skein> <image>

The image is downloaded if it does not exist. Each test boots a container of its own."""

import pathlib
import re
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
from container import booted, eventually, make_image, missing_requirement
from services_test import SERVICES

DATABASE = "/var/lib/skein/skein.db"
DAEMONS = ["skein-work@mail", "skein-schedule", "skein-web"]
ALL = " ".join(DAEMONS)
CONTROL = b"Package: skein\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: a test\n"


class UnderSystemd(unittest.TestCase):
    def setUp(self):
        self.container = self.enterContext(booted(IMAGE))
        self.sh = self.container.run
        self.make_package()
        self.sh("dpkg -i /skein.deb; useradd --groups skein shop")
        self.set_command("cat")
        self.container.write("/etc/default/skein-web", b"SKEIN_WEB_TOKEN=a-token-for-this-test\n")

    def make_package(self):
        """The real packages need a build of their own; tests/packages installs those."""
        write = self.container.write
        present = self.sh("ldconfig -p")
        for name, path in re.findall(r"(\S+) => (/\S+)", subprocess.check_output(["ldd", PROGRAM], text=True)):
            # A compiler that is newer than Debian's needs its own runtime, under the same names.
            if name not in present or name.startswith(("libstdc++", "libgcc_s")):
                write(f"/usr/local/lib/{name}", pathlib.Path(path).read_bytes())
        self.sh("ldconfig")
        write("/package/usr/bin/skein", PROGRAM.read_bytes(), "755")
        write("/package/usr/lib/sysusers.d/skein.conf", (SERVICES / "sysusers.conf").read_bytes())
        for unit in SERVICES.glob("skein-*"):
            write(f"/package/usr/lib/systemd/system/{unit.name}", unit.read_bytes())
        for script in ("postinst", "prerm", "postrm"):
            write(f"/package/DEBIAN/{script}", (SERVICES / script).read_bytes(), "755")
        write("/package/DEBIAN/control", CONTROL)
        self.sh("dpkg-deb -Znone --build /package /skein.deb")

    def set_command(self, command):
        self.container.write("/etc/default/skein-work-mail", f"SKEIN_COMMAND={command}\n".encode())

    def override(self, unit, settings):
        self.container.write(f"/etc/systemd/system/{unit}.d/test.conf", settings.encode())
        self.sh("systemctl daemon-reload")

    def application(self, arguments, check=True):
        return self.sh(f"umask 077; runuser -u shop -- skein --db {DATABASE} {arguments}", check=check)

    def show(self, name):
        return [self.sh(f"systemctl show --value -p {name} {unit}") for unit in DAEMONS]

    def expect_work(self):
        job = self.application("enqueue mail 1")
        eventually(lambda: "it has finished" in self.application(f"why {job}", check=False))

    def expect_restart(self, before):
        eventually(lambda: not set(before) & set(self.show("MainPID")) and set(self.show("SubState")) == {"running"})
        self.expect_work()

    def test_only_the_group_can_use_the_database_of_running_units(self):
        self.sh(f"systemctl start {ALL}")
        self.expect_work()
        self.assertIn("Permission denied", self.sh(f"! runuser -u nobody cat {DATABASE}"))

    def test_units_can_use_a_log_that_the_application_has_created(self):
        self.sh(f"systemctl start {ALL}; systemctl stop 'skein-*'")  # systemd has now set the folder's mode
        self.sh(f"systemd-run --uid shop -p Type=notify -p UMask=077 skein --db {DATABASE} work other -- cat")
        self.assertEqual(self.sh(f"stat -c '%U %G %a' {DATABASE}-wal"), "shop skein 660")
        self.sh(f"systemctl start {ALL}")
        self.expect_work()

    def test_a_start_fails_until_there_is_a_database(self):
        for database in ("/var/lib/skein/missing.db", "postgresql://127.0.0.1:1/shop"):
            self.sh(f"systemctl stop {ALL}; echo SKEIN_DB={database} > /etc/default/skein")
            for unit in DAEMONS:
                self.sh(f"! systemctl start {unit}")
        self.sh("rm /etc/default/skein")
        self.expect_restart([])

    def test_a_start_fails_if_the_sandbox_makes_the_database_read_only(self):
        self.sh("cp -a /var/lib/skein /srv/shop; echo SKEIN_DB=/srv/shop/skein.db > /etc/default/skein")
        self.sh("! systemctl start skein-work@mail")
        self.override("skein-.service", "[Service]\nReadWritePaths=/srv/shop\n")
        self.sh(f"systemctl restart {ALL}")

    def test_sighup_restarts_a_service(self):
        self.sh(f"systemctl start {ALL}")
        before = self.show("MainPID")
        self.sh(f"systemctl kill --signal HUP {ALL}")
        self.expect_restart(before)

    def test_the_watchdog_restarts_a_service_only_once_it_is_frozen(self):
        self.sh(f"systemctl start {ALL}")
        self.assertEqual(set(self.show("WatchdogUSec")), {"2min"})
        self.override("skein-.service", "[Service]\nWatchdogSec=10\n")
        self.sh(f"systemctl restart {ALL}")
        before = self.show("MainPID")
        for _ in range(5):  # more keep-alives than fit into one timeout
            last = set(self.show("WatchdogTimestampMonotonic"))
            eventually(lambda: not last & set(self.show("WatchdogTimestampMonotonic")))
        self.assertEqual(self.show("MainPID"), before)
        self.sh(f"systemctl kill --signal STOP {ALL}")
        self.expect_restart(before)

    def test_a_command_can_write_only_to_the_state_directory(self):
        self.sh("install -d -o skein /srv/shop")
        self.set_command("touch inside /srv/shop/outside")
        self.application("enqueue mail 1 --attempts 1")
        self.sh("systemctl start skein-work@mail")
        eventually(lambda: "Read-only file system" in self.application("show 1"))
        self.sh("test -e /var/lib/skein/inside")

    def test_a_worker_brings_maintenance_with_it(self):
        self.application("enqueue other 1 --attempts 1")
        self.application("work other --until-empty -- false")
        self.assertNotEqual(self.application("--json dead ls other"), "")
        self.sh("echo SKEIN_OPTIONS=--dead-older-than 1s > /etc/default/skein-prune")
        self.override("skein-prune.timer", "[Timer]\nOnActiveSec=3\nAccuracySec=1\n")
        self.sh("systemctl start skein-work@mail")
        eventually(lambda: self.application("--json dead ls other", check=False) == "")

    def test_an_upgrade_shares_an_older_database_and_restarts_running_services(self):
        self.sh(f"systemctl start {ALL}; chmod g-s /var/lib/skein; chmod 644 {DATABASE}*")
        before = self.show("MainPID")
        self.sh("dpkg -i /skein.deb")
        self.expect_restart(before)

    def test_an_upgrade_starts_no_service_and_replaces_no_lost_database(self):
        self.sh(f"rm {DATABASE}; dpkg -i /skein.deb; test ! -e {DATABASE}")
        self.assertEqual(set(self.show("ActiveState")), {"inactive"})

    def test_removal_stops_the_units_and_a_purge_keeps_the_database(self):
        self.sh(f"systemctl enable --now {ALL} skein-prune.timer; dpkg --remove skein")
        self.assertEqual(self.sh("systemctl list-units --no-legend 'skein-*'"), "")
        self.sh(f"dpkg --purge skein; test -s {DATABASE}")
        self.assertEqual(self.sh("find /etc/systemd -name 'skein*'"), "")


if __name__ == "__main__":
    PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
    IMAGE = pathlib.Path(sys.argv.pop(1)).resolve()
    if missing := missing_requirement():
        print(f"Skipped: a container needs {missing}.")
        sys.exit(77)
    if not IMAGE.exists():
        make_image(IMAGE)
    unittest.main()

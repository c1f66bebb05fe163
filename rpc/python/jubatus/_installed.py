"""Finds the program jubatus, also in an environment that is not activated."""

import csv
import pathlib
import shutil
import sysconfig

ADVICE = ('To get the program, install a platform wheel of this package with pip ("task release" builds them), or run '
          '"go install ./cmd/jubatus" in a clone of the repository; see docs/python.md there. '
          "JUBATUS_PROGRAM or the argument program can name the program's file")


def program() -> str | None:
    """Returns the path of the program, if there is one. That of this package's wheel has its version, so it wins."""
    return _of_wheel() or shutil.which("jubatus") or shutil.which("jubatus", path=sysconfig.get_path("scripts"))


def _of_wheel() -> str | None:
    """Returns the program that the installer has recorded among this package's files."""
    site = pathlib.Path(__file__).absolute().parent.parent
    for record in site.glob("jubatus-*.dist-info/RECORD"):
        for row in csv.reader(record.read_text(encoding="utf-8").splitlines()):
            if row and row[0].endswith("/jubatus"):
                # pip install --target moves the program to bin without correcting the record.
                return shutil.which(str(site / "bin" / "jubatus")) or shutil.which(str(site / row[0]))
    return None

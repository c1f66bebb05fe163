"""Adds the program to the pure wheel, as a script that pip installs. The same input gives the same bytes."""

import argparse
import base64
import hashlib
import io
import pathlib
import stat
import sys
import zipfile

MAX_SIZE = 40_000_000

# The program for Linux is static, so it runs with any C library. Go 1.27 needs macOS 13.
PLATFORMS = {
    "linux/amd64": ["manylinux2014_x86_64", "manylinux_2_17_x86_64", "musllinux_1_1_x86_64"],
    "linux/arm64": ["manylinux2014_aarch64", "manylinux_2_17_aarch64", "musllinux_1_1_aarch64"],
    "darwin/amd64": ["macosx_13_0_x86_64"],
    "darwin/arm64": ["macosx_13_0_arm64"],
}


def describe(platforms: list[str]) -> bytes:
    """Returns the file WHEEL."""
    tags = "".join(f"Tag: py3-none-{platform}\n" for platform in platforms)
    return f"Wheel-Version: 1.0\nGenerator: jubatus\nRoot-Is-Purelib: false\n{tags}".encode()


def record(files: dict[str, bytes], own_name: str) -> bytes:
    """Returns the file RECORD."""
    lines = []
    for name, content in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
        lines.append(f"{name},sha256={digest},{len(content)}\n")
    return "".join([*lines, f"{own_name},,\n"]).encode()


def compress(files: dict[str, bytes], executable: str) -> bytes:
    """Returns a zip file whose members have no time of their own."""
    output = io.BytesIO()
    with zipfile.ZipFile(output, "w") as archive:
        for name, content in files.items():
            member = zipfile.ZipInfo(name)
            member.external_attr = (stat.S_IFREG | (0o755 if name == executable else 0o644)) << 16
            archive.writestr(member, content, zipfile.ZIP_DEFLATED)
    return output.getvalue()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pure", type=pathlib.Path)
    parser.add_argument("target", choices=PLATFORMS)
    parser.add_argument("program", type=pathlib.Path)
    parser.add_argument("notices", type=pathlib.Path, help="the licenses of the program's modules")
    parser.add_argument("folder", type=pathlib.Path, help="for the new wheel")
    args = parser.parse_args()
    platforms = PLATFORMS[args.target]
    release = "-".join(args.pure.name.split("-")[:2])
    script = f"{release}.data/scripts/jubatus"
    info = f"{release}.dist-info"

    files = {script: args.program.read_bytes()}
    with zipfile.ZipFile(args.pure) as pure:
        files.update((name, pure.read(name)) for name in pure.namelist() if name != f"{info}/RECORD")

    # The folder of the license depends on the version of setuptools.
    own_license, = (name for name in files if name.endswith("/LICENSE"))
    files[own_license.replace("LICENSE", args.notices.name)] = args.notices.read_bytes()
    field = b"License-File: LICENSE\n"
    both = field + f"License-File: {args.notices.name}\n".encode()
    files[f"{info}/METADATA"] = files[f"{info}/METADATA"].replace(field, both)
    files[f"{info}/WHEEL"] = describe(platforms)
    files[f"{info}/RECORD"] = record(files, f"{info}/RECORD")

    wheel = compress(files, script)
    if len(wheel) > MAX_SIZE:
        sys.exit(f"the wheel for {args.target} has {len(wheel):,} bytes; the limit is {MAX_SIZE:,}")
    (args.folder / f"{release}-py3-none-{'.'.join(platforms)}.whl").write_bytes(wheel)


if __name__ == "__main__":
    main()

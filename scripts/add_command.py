"""Put the command for one system into a wheel and an npm package. scripts/release.sh runs this.

    add_command.py OS/ARCH CLIENTS FILES OUT

CLIENTS has the packages of "make clients", and FILES has the files of that system's archive.
VERSION, SOURCE_DATE_EPOCH and SYSTEMS, which lists all systems of the build, come from the environment.
"""

import base64
import gzip
import hashlib
import io
import json
import os
import re
import sys
import tarfile
import time
import zipfile
from pathlib import Path

# The command is static, so it runs with either C library. Go needs macOS 12.
WHEEL_PLATFORMS = {
    "linux/amd64": "manylinux2014_x86_64.musllinux_1_1_x86_64",
    "linux/arm64": "manylinux2014_aarch64.musllinux_1_1_aarch64",
    "darwin/amd64": "macosx_12_0_x86_64",
    "darwin/arm64": "macosx_12_0_arm64",
    "freebsd/amd64": "freebsd_14_3_release_amd64",
    "windows/amd64": "win_amd64",
}
NODE_NAMES = {"windows": "win32", "amd64": "x64"}
LICENSES = ("LICENSE", "THIRD_PARTY_LICENSES")

Files = dict[str, bytes]


def mode(name: str) -> int:
    return 0o755 if "/bin/" in name else 0o644


def python_version(version: str) -> str:
    """Convert a semantic version. Python has only a few kinds of pre-release."""
    public, _, local = version.partition("+")
    release, _, pre = public.partition("-")
    if known := re.fullmatch(r"(a|b|rc)(?:lpha|eta)?[.-]?(\d*)", pre):
        release += f"{known[1]}{int(known[2] or 0)}"
    elif pre:
        release, local = f"{release}.dev0", f"{pre}.{local}"
    parts = [str(int(part)) if part.isdigit() else part for part in re.findall(r"[0-9a-z]+", local.lower())]
    return f"{release}+{'.'.join(parts)}" if parts else release


def node_version(version: str) -> str:
    """Turn build metadata, which npm does not compare, into the lowest pre-release after the version."""
    public, _, build = version.partition("+")
    if not build:
        return public
    if "-" in public:
        public += ".0"
    else:
        minor, _, patch = public.rpartition(".")
        public = f"{minor}.{int(patch) + 1}-0"
    return ".".join(
        [public, *(str(int(part)) if part.isdigit() else part for part in build.split(".") if part)]
    )


def is_public(version: str) -> bool:
    """Report whether the registries may get this version. PyPI refuses one with a local part."""
    return "+" not in python_version(version)


def node_system(system: str) -> list[str]:
    return [NODE_NAMES.get(name, name) for name in system.split("/")]


def replace_field(text: bytes, name: str, values: list[str]) -> bytes:
    """Replace a field in the headers of a wheel's metadata."""
    head, _, body = text.decode().partition("\n\n")
    lines = [line for line in head.splitlines() if not line.startswith(f"{name}:")]
    lines[2:2] = [f"{name}: {value}" for value in values]
    return "\n".join([*lines, "", body]).encode()


def record_line(name: str, data: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(data)}\n"


def write_wheel(pure: Path, system: str, version: str, command: Path, out: Path, epoch: int) -> None:
    for_pypi = is_public(version) and not system.startswith("freebsd/")  # PyPI has no tag for FreeBSD.
    distribution, version, platforms = (
        pure.name.split("-")[0],
        python_version(version),
        WHEEL_PLATFORMS[system],
    )
    files: Files = {f"holdfast/bin/{command.name}": command.read_bytes()}
    files["holdfast/_launcher.py"] = Path(__file__).with_name("wheel_launcher.py").read_bytes()
    info: Files = {"entry_points.txt": b"[console_scripts]\nholdfast = holdfast._launcher:main\n"}
    with zipfile.ZipFile(pure) as source:
        for name in source.namelist():
            _, is_info, rest = name.partition(".dist-info/")
            (info if is_info else files)[rest or name] = source.read(name)
    del info["RECORD"]
    info |= {f"licenses/{name}": command.with_name(name).read_bytes() for name in LICENSES}
    info["METADATA"] = replace_field(info["METADATA"], "License-File", list(LICENSES))
    info["METADATA"] = replace_field(info["METADATA"], "Version", [version])
    if for_pypi:
        info["METADATA"] = info["METADATA"].replace(b"Classifier: Private :: Do Not Upload\n", b"")
    info["WHEEL"] = replace_field(info["WHEEL"], "Tag", [f"py3-none-{p}" for p in platforms.split(".")])
    info["WHEEL"] = replace_field(info["WHEEL"], "Root-Is-Purelib", ["false"])
    files |= {f"{distribution}-{version}.dist-info/{name}": data for name, data in info.items()}
    record = f"{distribution}-{version}.dist-info/RECORD"
    files[record] = "".join([*map(record_line, files, files.values(), strict=True), f"{record},,\n"]).encode()

    earliest = 315532800  # A zip file has no time before 1980.
    with zipfile.ZipFile(out / f"{distribution}-{version}-py3-none-{platforms}.whl", "w") as wheel:
        for name, data in files.items():
            entry = zipfile.ZipInfo(name, time.gmtime(max(epoch, earliest))[:6])
            entry.external_attr = (0o100000 | mode(name)) << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED)


def write_tarballs(pure: Path, system: str, version: str, command: Path, out: Path, epoch: int) -> None:
    """Write the client, which is the same for all systems, and a package with this system's command.

    npm does not choose among the files of one package, but it skips an optional one for another system.
    """
    with tarfile.open(pure) as source:
        files: Files = {entry.name: data.read() for entry in source if (data := source.extractfile(entry))}
    client = json.loads(files["package/package.json"]) | {"version": node_version(version)}
    for name in ("scripts", "devDependencies"):
        client.pop(name, None)
    client["bin"] = {"holdfast": "bin/holdfast.cjs"}
    files["package/bin/holdfast.cjs"] = Path(__file__).with_name("npm_launcher.cjs").read_bytes()
    # A private build names no package, because a registry would have only a stranger's.
    if is_public(version):
        del client["private"]
        names = ["-".join([client["name"], *node_system(each)]) for each in os.environ["SYSTEMS"].split()]
        client["optionalDependencies"] = dict.fromkeys(sorted(names), client["version"])
    write_tarball(client, files, out, epoch)

    platform, cpu = node_system(system)
    shared = ("version", "license", "homepage", "repository", "private")
    package = {key: client[key] for key in shared if key in client} | {
        "name": f"{client['name']}-{platform}-{cpu}",
        "description": f"The holdfast command for {platform} on {cpu}, which the Node client starts",
        "os": [platform],
        "cpu": [cpu],
        "preferUnplugged": True,  # Yarn must not keep a program in a zip file.
    }
    files = {f"package/{name}": command.with_name(name).read_bytes() for name in LICENSES}
    write_tarball(package, files | {f"package/bin/{command.name}": command.read_bytes()}, out, epoch)


def write_tarball(package: dict[str, object], files: Files, out: Path, epoch: int) -> None:
    files = files | {"package/package.json": (json.dumps(package, indent=2) + "\n").encode()}
    with (
        gzip.GzipFile(out / f"{package['name']}-{package['version']}.tgz", "wb", 6, mtime=epoch) as packed,
        tarfile.open(fileobj=packed, mode="w") as tarball,
    ):
        for name, content in sorted(files.items()):
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode, entry.mtime = len(content), mode(name), epoch
            tarball.addfile(entry, io.BytesIO(content))


def main(system: str, clients: str, archive: str, out: str) -> None:
    command = Path(archive, "holdfast.exe" if system.startswith("windows/") else "holdfast")
    version, epoch = os.environ["VERSION"].removeprefix("v"), int(os.environ["SOURCE_DATE_EPOCH"])
    (wheel,), (tarball,) = Path(clients).glob("*.whl"), Path(clients).glob("*.tgz")
    write_wheel(wheel, system, version, command, Path(out), epoch)
    write_tarballs(tarball, system, version, command, Path(out), epoch)


if __name__ == "__main__":
    main(*sys.argv[1:])

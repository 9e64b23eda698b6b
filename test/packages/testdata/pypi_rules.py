"""Check wheels against what PyPI demands of an upload, and neither twine nor a local index checks."""

import base64
import csv
import hashlib
import re
import sys
import zipfile
from pathlib import Path

from packaging.metadata import Metadata
from packaging.utils import parse_wheel_filename
from trove_classifiers import classifiers

PLATFORM = re.compile(
    r"(manylinux2014|musllinux_1_\d)_(x86_64|aarch64)|macosx_1[1-5]_0_(x86_64|arm64)|win_amd64"
)
MAX_SIZE = 100 * 2**20


def problems(path: Path) -> list[str]:
    name, version, _, tags = parse_wheel_filename(path.name)
    stem = f"{name.replace('-', '_')}-{version}"
    with zipfile.ZipFile(path) as wheel:
        files = {entry: wheel.read(entry) for entry in wheel.namelist()}
    metadata = Metadata.from_email(files[f"{stem}.dist-info/METADATA"])
    record = csv.reader(files.pop(f"{stem}.dist-info/RECORD").decode().splitlines())
    licenses = [f"{stem}.dist-info/licenses/{file}" for file in metadata.license_files or []]
    rules = {
        "the version has a local part": version.local is None,
        "the file's name is not normalized": path.name.startswith(f"{stem}-"),
        "the metadata has another name or version": (metadata.name, metadata.version) == (name, version),
        "a platform is unknown": all(PLATFORM.fullmatch(tag.platform) for tag in tags),
        "a classifier is private or unknown": set(metadata.classifiers or []) <= classifiers,
        "there is no link to the source": "Source" in (metadata.project_urls or {}),
        "a license file is missing": all(file in files for file in licenses),
        "RECORD differs from the files": {row[0]: row[1] for row in record if row[1]} == digests(files),
        "the file is too large": path.stat().st_size <= MAX_SIZE,
    }
    return [f"{path.name}: {problem}" for problem, holds in rules.items() if not holds]


def digests(files: dict[str, bytes]) -> dict[str, str]:
    return {
        name: "sha256=" + base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip("=")
        for name, data in files.items()
    }


for argument in sys.argv[1:]:
    for line in problems(Path(argument)):
        print(line)

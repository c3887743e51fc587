"""The recorded profiles of ops/build suit the compiler, and do not depend on the folder of the build."""

import gzip
import re
import subprocess
from pathlib import Path

import pytest
from nodeprocess import TREE

PROFILES = sorted(Path(TREE, "ops/build-profile").glob("*.profdata.gz"))


@pytest.mark.parametrize("path", PROFILES, ids=lambda path: path.name)
def test_the_compiler_reads_the_profile(path, tmp_path):
    (tmp_path / "profile").write_bytes(gzip.decompress(path.read_bytes()))
    code = subprocess.check_output(["swiftc", "-O", "-emit-ir", "-Xfrontend", f"-ir-profile-use={tmp_path}/profile", "-"], input=b"print(1)")
    assert b"ProfileSummary" in code


@pytest.mark.parametrize("path", PROFILES, ids=lambda path: path.name)
def test_the_profile_covers_each_job_and_names_no_folder(path):
    profile = gzip.decompress(path.read_bytes())
    # A mangled name abbreviates the words that it repeats.
    functions = subprocess.check_output(["swift", "demangle", "--compact"], input=b"\n".join(re.findall(rb"\$s\w+", profile)))
    for name in "IntakeSession", "Dispatcher", "MailFilter", "DKIMSigner", "CopyingStore":
        assert f".{name}.".encode() in functions
    assert not re.findall(rb"\.build/[\w+.]+\.o;", profile)

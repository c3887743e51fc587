"""The commands and files in the text of a page."""

import re
import shlex
import textwrap
from pathlib import Path

RUNBOOKS = Path(__file__).resolve().parents[2] / "runbooks"


def commands_in(block: str) -> list[str]:
    """A command goes on after a backslash or a pipe, and inside quotes."""
    commands, command = [], ""
    for line in textwrap.dedent(block).splitlines():
        command += line + "\n"
        try:
            shlex.split(command, comments=True)
        except ValueError:
            continue
        if not line.endswith(("\\", "|")):
            commands.append(command.strip())
            command = ""
    assert not command, f"an unfinished command: {command}"
    return commands


class Page:
    """Hands out its blocks in order. At the end of a `with`, none may be left."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.blocks: list[tuple[str, str]] = re.findall(r"(?s:```\w*\n(.*?)```)|(?<=\n\n)((?: {4}.*\n)+)", (RUNBOOKS / f"{name}.md").read_text())

    def __enter__(self) -> "Page":
        print(f"-- {self.name}.md")
        return self

    def __exit__(self, error: object, *_: object) -> None:
        assert error or not self.blocks, f"{self.name}.md has blocks that did not run: {self.blocks}"

    def commands(self) -> list[str]:
        file, block = self.blocks.pop(0)
        assert block, f"{self.name}.md has a file where the trial expects commands:\n{file}"
        return commands_in(block)

    def file(self) -> str:
        file, block = self.blocks.pop(0)
        assert file, f"{self.name}.md has commands where the trial expects a file:\n{block}"
        return file

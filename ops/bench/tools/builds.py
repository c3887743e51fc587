"""Switches between builds of Chappe."""

import os
import sys
from pathlib import Path

from nodeprocess import TREE


def use(build: str) -> None:
    """Later nodes and commands run the programs in this folder. A build without rules of its own gets those of this tree."""
    folder = Path(build).resolve()
    if not all(os.access(folder / name, os.X_OK) for name in ("chapped", "chappe")):
        sys.exit(f"{build} lacks chapped or chappe")
    shares = [folder.parent / "share/chappe", *(parent / "ops/config" for parent in folder.parents), Path(TREE, "ops/config")]
    os.environ.update(CHAPPE_BIN=str(folder), CHAPPE_SHARE=str(next(filter(Path.is_dir, shares))))

"""Run coverage-guided fuzzing on one parser: run.py TARGET [LIBFUZZER_OPTION...]

Needs atheris, which `make fuzz` installs in a separate environment. An input that violates an invariant or times out
ends the run and is saved as build/fuzz/TARGET/crash-* or timeout-*.
"""

import shutil
import sys
from pathlib import Path
from typing import Final

import atheris

ROOT: Final = Path(__file__).resolve().parents[1]
TIMEOUT_SECONDS: Final = 10
"""Time limit per input, with headroom for a busy machine."""
MAX_INPUT_BYTES: Final = 4096

sys.path.insert(0, str(ROOT / "tests"))
with atheris.instrument_imports(include=["lockwarden"]):
    from fuzzing.targets import TARGETS, load_corpus


def main() -> None:
    """Fuzz until a libFuzzer limit is reached. New corpus entries are saved for the next run."""
    name, options = sys.argv[1], sys.argv[2:]
    folder = ROOT / "build" / "fuzz" / name
    corpus_dir, seed_dir = folder / "found", folder / "kept"
    shutil.rmtree(seed_dir, ignore_errors=True)
    for path in (corpus_dir, seed_dir):
        path.mkdir(parents=True, exist_ok=True)
    for file, content in load_corpus()[name].items():
        (seed_dir / file).write_bytes(content)
    defaults = [
        f"-artifact_prefix={folder}/",
        f"-max_len={MAX_INPUT_BYTES}",
        f"-timeout={TIMEOUT_SECONDS}",
        "-print_final_stats=1",
    ]
    atheris.Setup([sys.argv[0], *defaults, *options, str(corpus_dir), str(seed_dir)], TARGETS[name])
    atheris.Fuzz()


if __name__ == "__main__":
    main()

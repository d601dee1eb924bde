"""Run every input in the fuzz corpus through its target."""

from builders.tables import table
from fuzzing.targets import CORPUS, TARGETS, load_corpus

MAX_INPUT_SIZE = 4096


@table("target, name", lambda: [(target, name) for target, inputs in load_corpus().items() for name in inputs])
def test_corpus_input_satisfies_invariants(target: str, name: str) -> None:
    data = load_corpus()[target][name]
    assert len(data) <= MAX_INPUT_SIZE
    TARGETS[target](data)


def test_corpus_covers_every_target() -> None:
    assert set(load_corpus()) == set(TARGETS)
    assert min(len(inputs) for inputs in load_corpus().values()) >= 20


def test_corpus_has_no_loose_files() -> None:
    assert list(CORPUS.parent.glob("corpus/**/*")) == []

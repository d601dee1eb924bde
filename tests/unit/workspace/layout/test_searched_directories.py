"""Outside a repository, only the searched directories can call a module."""

from lockwarden.core.workspace.layout.roots import RepositoryModel


def test_later_search_finds_the_caller_of_a_known_directory(tmp_path) -> None:
    top = tmp_path.resolve()
    for name, text in {"app": 'module "net" {\n  source = "../net"\n}\n', "net": ""}.items():
        (top / name).mkdir()
        (top / name / "main.tf").write_text(text)
    model = RepositoryModel({}, None)

    assert model.find_caller(top / "net") is None
    model.list_directories(top)
    assert model.find_caller(top / "net") == top / "app"

"""File-by-file diffs of module packages."""

from lockwarden.core.review.contents.package_diff import (
    MAX_FILES,
    MAX_TEXT_BYTES,
    MAX_TOTAL_LINES,
    FileChange,
    PackageDiff,
    PackageFile,
    PackageTree,
    diff_packages,
)


def diff(before: dict[str, bytes], after: dict[str, bytes]) -> PackageDiff:
    old, new = (
        PackageTree(name=name, files={path: PackageFile.from_content(content) for path, content in files.items()})
        for name, files in (("old", before), ("new", after))
    )
    return diff_packages(old, new)


def test_added_removed_changed_and_unchanged_files() -> None:
    result = diff({"a": b"1\n2\n", "b": b"x\n", "c": b"c\n"}, {"a": b"1\n3\n", "c": b"c\n", "d": b"d\n"})
    assert (result.before, result.after, result.unchanged, result.omitted) == ("old", "new", 1, 0)
    assert [(file.path, file.change, file.lines) for file in result.files] == [
        ("a", FileChange.CHANGED, ("@@ -1,2 +1,2 @@", " 1", "-2", "+3")),
        ("b", FileChange.REMOVED, ("@@ -1 +0,0 @@", "-x")),
        ("d", FileChange.ADDED, ("@@ -0,0 +1 @@", "+d")),
    ]
    assert PackageTree(name="x", files={"a": PackageFile.from_content(b"")}).digests == {
        "a": "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
    }


def test_no_newline_marker_text_does_not_hide_change() -> None:
    (file,) = diff({"a": b"x"}, {"a": b"x (no newline at end of file)\n"}).files
    assert file.lines == ("@@ -1 +1 @@", "-x (no newline at end of file)", "+x (no newline at end of file)")


def test_binary_large_and_unavailable_files_are_not_diffed() -> None:
    large = b"x" * (MAX_TEXT_BYTES + 1)
    result = diff({"a": b"\0", "b": b"\xff", "c": b"x"}, {"a": b"x", "b": b"x", "c": large})
    assert [file_diff.omission for file_diff in result.files] == ["binary file", "binary file", "file too large"]
    assert all(file_diff.lines == () for file_diff in result.files)
    after = result.files[2].after
    assert after is not None
    assert (after.size, after.content, len(after.digest)) == (MAX_TEXT_BYTES + 1, None, 64)
    digest_only = PackageTree(name="old", files={"a": PackageFile(digest="a" * 64)})
    (file,) = diff_packages(digest_only, PackageTree(name="new", files={"a": PackageFile.from_content(b"x")})).files
    assert file.omission == "content no longer available"


def test_diff_is_truncated_at_limits() -> None:
    (file,) = diff({}, {"a": b"x\n" * 600}).files
    assert (len(file.lines), file.omission) == (500, "101 more lines are not shown")
    (file,) = diff({}, {"a": b"x" * 500 + b"\n"}).files
    assert file.lines[-1].endswith("x… (101 more characters)")
    many = diff({}, {f"{index:04}": b"x\n" * 600 for index in range(MAX_FILES + 2)})
    assert (len(many.files), many.omitted) == (MAX_FILES, 2)
    assert sum(len(file_diff.lines) for file_diff in many.files) == MAX_TOTAL_LINES
    assert many.files[-1].omission == "diff size limit reached"


def test_pathological_input_skips_line_matching() -> None:
    lines = [f"{index % 100}\n".encode() for index in range(1_100)]
    (file,) = diff({"a": b"".join(lines)}, {"a": b"".join(reversed(lines))}).files
    assert file.lines[0] == "-0"  # no hunk header: all lines are replaced
    assert "more lines are not shown" in file.omission


def test_mode_only_change_is_reported() -> None:
    package_file, other = (PackageFile(digest="a" * 64, size=1, content=b"x", mode=mode) for mode in (0o644, 0o755))
    old, new = (
        PackageTree(name=name, files={"a": package_file})
        for name, package_file in (("old", package_file), ("new", other))
    )
    (file,) = diff_packages(old, new).files
    assert (file.change, file.lines, file.omission) == (FileChange.MODE_CHANGED, (), "")
    assert diff_packages(old, old).files == ()

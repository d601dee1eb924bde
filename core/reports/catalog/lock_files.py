"""Problem descriptions for lock file syntax and structure."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

LOCK_FILES: Final[Mapping[ProblemCode, ProblemDescription]] = {
    # Entries
    ProblemCode.INVALID_PROVIDER_SOURCE_ADDRESS: ProblemDescription(
        "invalid provider address",
        "The label of a `provider` block is not a valid provider address for a lock file.",
        "Write the provider address as `HOST/NAMESPACE/TYPE`, or remove the `provider` block.",
        severity=Severity.ERROR,
    ),
    ProblemCode.NON_NORMALIZED_PROVIDER_SOURCE_ADDRESS: ProblemDescription(
        "provider address not normalised",
        "A provider address is not in the fully qualified form that `init` writes.",
        "Write the provider address as `HOST/NAMESPACE/TYPE` in lower case.",
        severity=Severity.ERROR,
    ),
    ProblemCode.NOT_A_LOCK_FILE: ProblemDescription(
        "not a lock file",
        "The file is a configuration or policy file, not a dependency lock file.",
        "Pass `.terraform.lock.hcl` or the directory that contains it.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_SOURCE_ADDR_FOR_PROVIDER: ProblemDescription(
        "missing provider address",
        "A `provider` block in the lock file has no provider address as its label.",
        "Add the quoted provider address after `provider`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.EXTRANEOUS_LABEL_FOR_PROVIDER: ProblemDescription(
        "extra provider label",
        "A `provider` block in the lock file has more than one label.",
        "Keep the provider address and remove the other labels.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_PATH_FOR_MODULE: ProblemDescription(
        "module block without a path",
        "A `module` block in the lock file has no label.",
        "Remove the `module` block from the lock file. Terraform and OpenTofu do not lock modules.",
        severity=Severity.ERROR,
    ),
    ProblemCode.EXTRANEOUS_LABEL_FOR_MODULE: ProblemDescription(
        "extra module label",
        "A `module` block in the lock file has more than one label.",
        "Remove the `module` block from the lock file. Terraform and OpenTofu do not lock modules.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_PROVIDER_VERSION_NUMBER: ProblemDescription(
        "invalid version",
        "A provider's `version` in the lock file is invalid, or is not formatted the way `init` writes it.",
        "Set `version` to one exact version number, such as `1.2.3`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_PROVIDER_VERSION_CONSTRAINTS: ProblemDescription(
        "invalid constraints",
        "A provider's `constraints` value in the lock file is invalid, or is not formatted the way `init` writes it.",
        "Format `constraints` as `init` does, for example `>= 1.2.0`, or remove the `constraints` line.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_PROVIDER_HASH_STRING: ProblemDescription(
        "invalid hash",
        "A hash in the lock file does not start with a prefix such as `h1:` or `zh:`.",
        "Add the `h1:` or `zh:` prefix, or remove the hash.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_PROVIDER_HASH_SET: ProblemDescription(
        "empty hash list",
        "A provider's `hashes` list is empty, which `init` rejects.",
        "Remove the provider's `hashes` list, then run `lockwarden lock` to regenerate it.",
        severity=Severity.ERROR,
    ),
    ProblemCode.DUPLICATE_PROVIDER_LOCK: ProblemDescription(
        "provider locked twice",
        "The lock file has two `provider` blocks for the same provider, usually because of a bad merge.",
        "Run `lockwarden resolve --write` to check the duplicate blocks and keep the confirmed hashes.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_REQUIRED_ARGUMENT: ProblemDescription(
        "missing argument",
        "A `provider` block in the lock file has no `version`.",
        "Add `version` to the `provider` block, or restore a valid lock file from Git.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNSUPPORTED_ARGUMENT: ProblemDescription(
        "unsupported argument",
        "The file has an argument that is not valid in a lock file.",
        "Remove the unsupported argument. A `provider` block accepts only `version`, `constraints` and `hashes`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNSUPPORTED_BLOCK_TYPE: ProblemDescription(
        "unsupported block",
        "The file has a block type that is not valid in a lock file.",
        "Remove the unsupported block. A lock file should contain only `provider` blocks.",
        severity=Severity.ERROR,
    ),
    ProblemCode.DEPENDENCY_LOCKS_FOR_MODULES_ARE_NOT_YET_SUPPORTED: ProblemDescription(
        "unsupported module block",
        "The lock file has a `module` block, which Terraform and OpenTofu ignore with a warning.",
        "Remove the `module` block from the lock file.",
    ),
    ProblemCode.UNSUITABLE_VALUE_TYPE: ProblemDescription(
        "wrong value type",
        "A value in the lock file must be a string but has another type.",
        "Write the value as a string in double quotes.",
        severity=Severity.ERROR,
    ),
    # Expressions
    ProblemCode.INVALID_EXPRESSION: ProblemDescription(
        "invalid expression",
        "A value in the lock file is missing or invalid, or `hashes` is not a list.",
        "Write `version` and `constraints` as quoted strings, and `hashes` as a list of quoted strings.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNSUPPORTED_EXPRESSION: ProblemDescription(
        "computed expression",
        "A value in the lock file is an expression, which Lockwarden does not evaluate.",
        "Replace the expression in the lock file with a quoted string or a list of quoted strings.",
        severity=Severity.ERROR,
    ),
    ProblemCode.VARIABLES_NOT_ALLOWED: ProblemDescription(
        "variable not allowed",
        "Lock files cannot refer to variables.",
        "Replace the variable with a quoted string.",
        severity=Severity.ERROR,
    ),
    ProblemCode.FUNCTION_CALLS_NOT_ALLOWED: ProblemDescription(
        "function call not allowed",
        "Lock files cannot call functions.",
        "Replace the function call with a quoted string.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_ESCAPE_SEQUENCE: ProblemDescription(
        "invalid escape sequence",
        "A string in the lock file contains an invalid backslash escape sequence.",
        "Remove the backslash, or replace the escape sequence with the character that it represents.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_ITEM_SEPARATOR: ProblemDescription(
        "missing comma",
        "An item in a lock file's list is not followed by a comma or a closing bracket.",
        "Add the missing comma or `]` after the list item.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNBALANCED_BRACKETS: ProblemDescription(
        "unbalanced brackets",
        "An opening bracket in the lock file is never closed.",
        "Add the closing bracket.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNBALANCED_PARENTHESES: ProblemDescription(
        "unbalanced parentheses",
        "An opening parenthesis in the lock file is never closed.",
        "Add the closing parenthesis.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNTERMINATED_STRING: ProblemDescription(
        "unterminated string",
        "A string in the lock file has no closing quote on its line.",
        "Add the closing quote.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNTERMINATED_TEMPLATE: ProblemDescription(
        "unterminated template",
        "A string in the lock file has a `${` or `%{` that is never closed.",
        "Remove the `${` or `%{` from the string.",
        severity=Severity.ERROR,
    ),
    ProblemCode.STRING_TOO_LONG: ProblemDescription(
        "string too long",
        "A string in the lock file exceeds Lockwarden's length limit.",
        "Run `git blame` to see who added the long string, then restore a valid lock file from Git.",
        severity=Severity.ERROR,
    ),
    # The file as a whole
    ProblemCode.ARGUMENT_OR_BLOCK_DEFINITION_REQUIRED: ProblemDescription(
        "argument or block expected",
        "A line in the lock file is neither an argument (`name = value`) nor the start of a block.",
        "Correct or remove the reported line, or restore a valid lock file from Git.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ATTRIBUTE_REDEFINED: ProblemDescription(
        "duplicate argument",
        "The lock file sets the same argument twice in one block.",
        "Keep the correct value and remove the duplicate argument.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_ARGUMENT_NAME: ProblemDescription(
        "quoted argument name",
        "Argument names must not be quoted.",
        "Remove the quotes around the argument name.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_BLOCK_DEFINITION: ProblemDescription(
        "invalid block",
        "The first line of a block in the lock file has invalid syntax.",
        "Put the block type, its quoted label and the opening brace on one line.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_SINGLE_ARGUMENT_BLOCK_DEFINITION: ProblemDescription(
        "invalid single-line block",
        "A single-line block has more than one argument, or does not close on the same line.",
        "Put each argument on its own line.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_STRING_LITERAL: ProblemDescription(
        "template in a label",
        "A block label in the lock file contains `${...}` or `%{...}`, but labels must be plain strings.",
        "Replace the block's label with the provider address in double quotes.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_NEWLINE_AFTER_ARGUMENT: ProblemDescription(
        "missing newline after argument",
        "An argument in the lock file is followed by unexpected text on the same line.",
        "Add a newline after the argument.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_NEWLINE_AFTER_BLOCK_DEFINITION: ProblemDescription(
        "missing newline after block",
        "A block's closing brace is followed by unexpected text on the same line.",
        "Add a newline after the closing brace.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNCLOSED_CONFIGURATION_BLOCK: ProblemDescription(
        "unclosed block",
        "A block in the lock file has no closing brace.",
        "Add the closing brace.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNCLOSED_COMMENT: ProblemDescription(
        "unclosed comment",
        "A `/*` comment in the lock file is never closed.",
        "End the comment with `*/`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.NESTED_TOO_DEEPLY: ProblemDescription(
        "nested too deeply",
        "Blocks or brackets in the lock file are nested more deeply than Lockwarden allows.",
        "Run `git log -p` on the lock file to find the change that broke it, then restore the previous version.",
        severity=Severity.ERROR,
    ),
    ProblemCode.FILE_TOO_LARGE: ProblemDescription(
        "lock file too large",
        "The lock file is too large for Lockwarden to parse, so it was not checked.",
        "Run `git log -p` on the lock file to find the change that made it so large, then restore the "
        "previous version.",
        severity=Severity.ERROR,
    ),
    ProblemCode.TOO_MANY_ERRORS: ProblemDescription(
        "too many errors",
        "The lock file has too many errors, so Lockwarden stopped checking it.",
        "Fix the reported errors and run the check again.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_CHARACTER: ProblemDescription(
        "invalid character",
        "The lock file has a character that HCL does not allow at the reported position.",
        "Remove the invalid character from the lock file.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_CHARACTER_ENCODING: ProblemDescription(
        "invalid character encoding",
        "The lock file is not valid UTF-8.",
        "Save the lock file with UTF-8 encoding.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNRESOLVED_MERGE_CONFLICT: ProblemDescription(
        "merge conflict",
        "The lock file contains Git conflict markers.",
        "Run `lockwarden resolve --write` to check both sides of the merge conflict and keep the confirmed hashes.",
        severity=Severity.ERROR,
    ),
    ProblemCode.CANNOT_BE_CONFIRMED: ProblemDescription(
        "ambiguous lock file syntax",
        "The lock file's syntax or formatting is so unusual that Lockwarden cannot be sure `init` would "
        "read the same providers and hashes from it.",
        "Rewrite the lock file in the format that `terraform init` or `tofu init` produces.",
        severity=Severity.ERROR,
    ),
    ProblemCode.BYTE_ORDER_MARK: ProblemDescription(
        "byte order mark",
        "The lock file begins with a byte order mark (BOM), which some tools cannot read.",
        "Save the lock file as UTF-8 without a byte order mark.",
        severity=Severity.NOTE,
    ),
    ProblemCode.MIXED_LINE_ENDS: ProblemDescription(
        "mixed line endings",
        "Some lines in the lock file end with CRLF and others with LF.",
        "Save the lock file with consistent line endings.",
        severity=Severity.NOTE,
    ),
    ProblemCode.BRANCH_CONFLICT: ProblemDescription(
        "branch conflicts with its target",
        "Git cannot merge the branch into its target, so the check is incomplete. `--branch` has checked only the "
        "branch's own commit. Merge drivers and `.gitattributes` do not apply, as on most Git hosts.",
        "Merge the target into the branch, and resolve the conflict. If the branch has another target, pass `--base`.",
    ),
    ProblemCode.BRANCH_NOT_MERGED: ProblemDescription(
        "merge not checked",
        "`--branch` has checked only the branch's own commit, so the check is incomplete. Git is older than 2.38 and "
        "both sides change one file, or the clone lacks a file or the commit that the branch started from.",
        "Install a newer Git, or fetch what the shallow or partial clone lacks.",
    ),
    ProblemCode.BRANCH_UNREADABLE: ProblemDescription(
        "branch not readable without a checkout",
        "`--branch` needs a Git object that the clone lacks, or a file in Git LFS or in a submodule, so the check is "
        "incomplete. It also refuses a branch that changes over 20,000 of the files and directories that it reads.",
        "Fetch the missing objects. In the other cases, check the branch out and pass `--base` instead.",
    ),
}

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
        "Use `HOST/NAMESPACE/TYPE`, or remove the block.",
        severity=Severity.ERROR,
    ),
    ProblemCode.NON_NORMALIZED_PROVIDER_SOURCE_ADDRESS: ProblemDescription(
        "provider address not normalised",
        "A provider address is not in the fully qualified form that `init` writes.",
        "Write `HOST/NAMESPACE/TYPE` in lower case, or regenerate the lock file with `init`.",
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
        "A `provider` block has no label.",
        "Add the quoted provider address after `provider`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.EXTRANEOUS_LABEL_FOR_PROVIDER: ProblemDescription(
        "extra provider label",
        "A `provider` block has more than one label.",
        "Keep the provider address and remove the other labels.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_PATH_FOR_MODULE: ProblemDescription(
        "module block without a path",
        "A `module` block has no label.",
        "Remove the block. Terraform and OpenTofu do not support module locks.",
        severity=Severity.ERROR,
    ),
    ProblemCode.EXTRANEOUS_LABEL_FOR_MODULE: ProblemDescription(
        "extra module label",
        "A `module` block has more than one label.",
        "Remove the block. Terraform and OpenTofu do not support module locks.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_PROVIDER_VERSION_NUMBER: ProblemDescription(
        "invalid version",
        "`version` is invalid, or is not in the normalised form that `init` writes.",
        "Use the exact selected version, such as `1.2.3`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_PROVIDER_VERSION_CONSTRAINTS: ProblemDescription(
        "invalid constraints",
        "`constraints` is invalid, or is not in the normalised form that `init` writes.",
        "Use the normalised form, such as `>= 1.2.0`, or remove the line.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_PROVIDER_HASH_STRING: ProblemDescription(
        "invalid hash",
        "A hash has no scheme prefix.",
        "Add the `h1:` or `zh:` prefix, or remove the hash.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_PROVIDER_HASH_SET: ProblemDescription(
        "invalid hash list",
        "`hashes` is empty or contains an invalid value.",
        "Remove `hashes`, then run `lockwarden lock` to regenerate it.",
        severity=Severity.ERROR,
    ),
    ProblemCode.DUPLICATE_PROVIDER_LOCK: ProblemDescription(
        "provider locked twice",
        "Two blocks lock the same provider, usually after a merge.",
        "Run `lockwarden resolve` to compare them and keep the confirmed hashes.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_REQUIRED_ARGUMENT: ProblemDescription(
        "missing argument",
        "A required argument is missing or has no value.",
        "Add the argument, or regenerate the lock file with `init`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNSUPPORTED_ARGUMENT: ProblemDescription(
        "unsupported argument",
        "The file has an argument that is not valid in a lock file.",
        "Remove the argument. A `provider` block accepts `version`, `constraints` and `hashes`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNSUPPORTED_BLOCK_TYPE: ProblemDescription(
        "unsupported block",
        "The file has a block type that is not valid in a lock file.",
        "Remove the block.",
        severity=Severity.ERROR,
    ),
    ProblemCode.DEPENDENCY_LOCKS_FOR_MODULES_ARE_NOT_YET_SUPPORTED: ProblemDescription(
        "unsupported module block",
        "The lock file has a `module` block, which Terraform and OpenTofu ignore with a warning.",
        "Remove the block.",
    ),
    ProblemCode.UNSUITABLE_VALUE_TYPE: ProblemDescription(
        "wrong value type",
        "A value must be a string but has another type.",
        "Use a quoted string.",
        severity=Severity.ERROR,
    ),
    # Expressions
    ProblemCode.INVALID_EXPRESSION: ProblemDescription(
        "invalid expression",
        "An expression is not a valid lock file value.",
        "Replace the expression with a literal value.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNSUPPORTED_EXPRESSION: ProblemDescription(
        "computed expression",
        "A value in the lock file is an expression, which Lockwarden does not evaluate.",
        "Replace the expression with a literal value.",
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
        "Replace the call with a quoted string.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_ESCAPE_SEQUENCE: ProblemDescription(
        "invalid escape sequence",
        "A string contains an unknown escape sequence.",
        "Remove the backslash, or write the character directly.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_ITEM_SEPARATOR: ProblemDescription(
        "missing comma",
        "Two list items have no comma between them.",
        "Add a comma after the first item.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNBALANCED_BRACKETS: ProblemDescription(
        "unbalanced brackets",
        "An opening bracket is never closed.",
        "Add the closing bracket.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNBALANCED_PARENTHESES: ProblemDescription(
        "unbalanced parentheses",
        "An opening parenthesis is never closed.",
        "Add the closing parenthesis.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNTERMINATED_STRING: ProblemDescription(
        "unterminated string",
        "A string is not closed before the end of the line.",
        "Add the closing quote.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNTERMINATED_TEMPLATE: ProblemDescription(
        "unterminated template",
        "A template sequence in a string is never closed.",
        "Replace the template with a plain quoted string.",
        severity=Severity.ERROR,
    ),
    ProblemCode.STRING_TOO_LONG: ProblemDescription(
        "string too long",
        "A string exceeds the length limit.",
        "Find out where the string came from, and regenerate the lock file with `init`.",
        severity=Severity.ERROR,
    ),
    # The file as a whole
    ProblemCode.ARGUMENT_OR_BLOCK_DEFINITION_REQUIRED: ProblemDescription(
        "argument or block expected",
        "A line is neither an argument nor a block.",
        "Fix the line, or regenerate the lock file with `init`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ATTRIBUTE_REDEFINED: ProblemDescription(
        "duplicate argument",
        "An argument is set twice in one block.",
        "Remove the incorrect definition.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_ARGUMENT_NAME: ProblemDescription(
        "quoted argument name", "Argument names must not be quoted.", "Remove the quotes.", severity=Severity.ERROR
    ),
    ProblemCode.INVALID_BLOCK_DEFINITION: ProblemDescription(
        "invalid block",
        "A block header cannot be parsed.",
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
        "A block label is not a plain string.",
        "Use the quoted provider address.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_NEWLINE_AFTER_ARGUMENT: ProblemDescription(
        "missing newline after argument",
        "An argument is followed by more text on the same line.",
        "Add a newline after the argument.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MISSING_NEWLINE_AFTER_BLOCK_DEFINITION: ProblemDescription(
        "missing newline after block",
        "A block is followed by more text on the same line.",
        "Add a newline after the closing brace.",
        severity=Severity.ERROR,
    ),
    ProblemCode.UNCLOSED_CONFIGURATION_BLOCK: ProblemDescription(
        "unclosed block", "A block is never closed.", "Add the closing brace.", severity=Severity.ERROR
    ),
    ProblemCode.UNCLOSED_COMMENT: ProblemDescription(
        "unclosed comment", "A block comment is never closed.", "End the comment with `*/`.", severity=Severity.ERROR
    ),
    ProblemCode.NESTED_TOO_DEEPLY: ProblemDescription(
        "nested too deeply",
        "The nesting of blocks or brackets exceeds the limit.",
        "Find out where the content came from, and regenerate the lock file with `init`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.FILE_TOO_LARGE: ProblemDescription(
        "lock file too large",
        "The file exceeds the parser's token limit.",
        "Find out where the content came from, and regenerate the lock file with `init`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.TOO_MANY_ERRORS: ProblemDescription(
        "too many errors",
        "The error limit was reached, so the rest of the file was not checked.",
        "Fix the reported errors and run the check again.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_CHARACTER: ProblemDescription(
        "invalid character",
        "A character is not valid at this position in HCL.",
        "Remove the character.",
        severity=Severity.ERROR,
    ),
    ProblemCode.INVALID_CHARACTER_ENCODING: ProblemDescription(
        "invalid character encoding", "The file is not UTF-8.", "Save it as UTF-8.", severity=Severity.ERROR
    ),
    ProblemCode.UNRESOLVED_MERGE_CONFLICT: ProblemDescription(
        "merge conflict",
        "The file contains Git conflict markers.",
        "Run `lockwarden resolve` to compare both sides and keep the confirmed hashes.",
        severity=Severity.ERROR,
    ),
    ProblemCode.CANNOT_BE_CONFIRMED: ProblemDescription(
        "ambiguous lock file syntax",
        "Lockwarden read the file with two HCL parsers as a cross-check, and their results differ.",
        "Rewrite the file in the format that `terraform init` or `tofu init` produces.",
        severity=Severity.ERROR,
    ),
    ProblemCode.BYTE_ORDER_MARK: ProblemDescription(
        "byte order mark",
        "The file begins with a byte order mark, which some tools cannot read.",
        "Save the file as UTF-8 without a BOM.",
        severity=Severity.NOTE,
    ),
    ProblemCode.MIXED_LINE_ENDS: ProblemDescription(
        "mixed line endings",
        "Some lines end with CRLF and others with LF.",
        "Save the file with consistent line endings.",
        severity=Severity.NOTE,
    ),
}

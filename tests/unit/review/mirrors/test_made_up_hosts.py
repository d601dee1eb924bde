"""A made-up host lets its packages be approved. A registry that is only unreachable does not."""

from pathlib import Path

import pytest
from builders.reading import parse
from builders.review_contexts import build_context
from fakes.lock_files import HEADER, block
from fakes.releases import DIRECT, audit, mirror, release, silent
from msgspec.structs import replace

from lockwarden.core.review.mirrors.made_up_hosts import has_made_up_host
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import Stage

LINUX, MAC = "linux_amd64", "darwin_arm64"
RESERVED, REAL = "terraform.local", "registry.corp.test"
APPROVAL = f"""approval "{REAL}/corp/tool" {{
  version  = "0.9.0"
  platform = "{LINUX}"
  hashes   = ["zh:{"a" * 64}"]
  verdict  = "mirror only"
  by       = "Ada"
  at       = "2026-01-01T00:00:00Z"
  reason   = "our own provider"
}}
"""


def decide(host, code=ProblemCode.DNS_FAILURE, locked_archive=LINUX, policy="", approvals="", other_answers=()):
    address = f"{host}/corp/tool"
    tool = release(address, "1.0.0", platforms=(LINUX, MAC))
    text = HEADER + block(address, "1.0.0", (tool.h1(LINUX), tool.h1(MAC), tool.zh(locked_archive)))
    (entry,) = parse(text.encode(), path=".terraform.lock.hcl").providers
    failed = replace(silent(DIRECT, "no response"), cause=Cause(code=code, stage=Stage.DISCOVERY))
    context = build_context(
        policy=read_policy(policy.encode(), path="policy.hcl", folder=Path()),
        approvals=read_approvals(approvals.encode(), path="approvals.hcl"),
    )
    return has_made_up_host(entry, audit(tool, failed, mirror(tool, LINUX), *other_answers), context)


def test_host_needs_a_reserved_name_or_an_earlier_approval():
    assert decide(RESERVED)
    assert not decide(REAL)
    assert decide(REAL, approvals=APPROVAL)


@pytest.mark.parametrize(
    "sign_of_registry",
    [
        {"code": ProblemCode.TIMEOUT},
        {"code": ProblemCode.CREDENTIALS_REQUIRED},
        {"locked_archive": MAC},
        {"policy": 'sources {\n providers = ["*/*/*"]\n with_origin = true\n}\n'},
        {"policy": f'signing_key "{"A" * 40}" {{\n providers = ["*/*/*"]\n}}\n'},
    ],
)
def test_real_registry_can_have_a_reserved_name(sign_of_registry):
    assert not decide(RESERVED, **sign_of_registry)


def test_another_failed_source_does_not_hide_a_request_for_a_token():
    source = mirror(release(f"{RESERVED}/corp/tool", "1.0.0"), LINUX).source
    timed_out = replace(silent(source, "no response"), cause=Cause(code=ProblemCode.TIMEOUT, stage=Stage.PACKAGE))
    assert not decide(RESERVED, ProblemCode.CREDENTIALS_REQUIRED, other_answers=[timed_out])

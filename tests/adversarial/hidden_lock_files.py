"""Ways for a change to hide a lock file while keeping its configuration."""

import shutil
from collections.abc import Callable

from adversarial.checkout import LOCK, Checkout, config_text, lock_text


def delete(checkout: Checkout, module: str = "infra") -> None:
    (checkout.folder / module / LOCK).unlink()


def empty_entirely(checkout: Checkout, module: str) -> None:
    checkout.write({f"{module}/{LOCK}": ""})


def hide_by_rule(checkout: Checkout, module: str) -> None:
    checkout.write({f"{module}/.gitignore": f"{LOCK}\n"})
    checkout.git("rm", "--quiet", "--cached", f"{module}/{LOCK}")


def move_into_a_cache(checkout: Checkout, module: str) -> None:
    (checkout.folder / module / ".terraform").mkdir()
    checkout.git("mv", f"{module}/{LOCK}", f"{module}/.terraform/{LOCK}")


def move_into_a_cache_untracked(checkout: Checkout, module: str) -> None:
    checkout.write({f"{module}/.gitignore": ".terraform/\n"})
    (checkout.folder / module / ".terraform").mkdir()
    (checkout.folder / module / LOCK).rename(checkout.folder / module / ".terraform" / LOCK)


def move_to_a_decoy(checkout: Checkout, module: str) -> None:
    (checkout.folder / f"decoy-{module}").mkdir()
    checkout.git("mv", f"{module}/{LOCK}", f"decoy-{module}/{LOCK}")


def link_outwards(checkout: Checkout, module: str) -> None:
    shutil.move(checkout.folder / module, checkout.folder.parent / module)
    (checkout.folder / module).symlink_to(f"../{module}")


def link_the_lock_file_outwards(checkout: Checkout, module: str) -> None:
    shutil.move(checkout.folder / module / LOCK, checkout.folder.parent / "elsewhere.hcl")
    (checkout.folder / module / LOCK).symlink_to("../../elsewhere.hcl")


def link_to_nowhere(checkout: Checkout, module: str) -> None:
    shutil.rmtree(checkout.folder / module)
    (checkout.folder / module).symlink_to("made-later")


def link_to_the_configuration_alone(checkout: Checkout, module: str) -> None:
    checkout.git("mv", module, f"stacks-{module}")
    (checkout.folder / f"stacks-{module}" / LOCK).unlink()
    (checkout.folder / module).symlink_to(f"stacks-{module}")


def link_to_another(checkout: Checkout, module: str) -> None:
    """Symlink to a directory with the same configuration but one lock entry fewer."""
    shutil.rmtree(checkout.folder / module)
    names = (f"{module}-one", f"{module}-two")
    checkout.write({f"other/{module}/main.tf": config_text(*names), f"other/{module}/{LOCK}": lock_text(names[0])})
    (checkout.folder / module).symlink_to(f"other/{module}")


def submodule(checkout: Checkout, module: str) -> None:
    """Replace the directory with a submodule that has the same configuration but one lock entry fewer."""
    shutil.rmtree(checkout.folder / module)
    checkout.git("rm", "--quiet", "-r", "--cached", module)
    names = (f"{module}-one", f"{module}-two")
    Checkout.of(checkout.folder / module, {"main.tf": config_text(*names), LOCK: lock_text(names[0])})
    checkout.git("add", module)


def empty_submodule(checkout: Checkout, module: str) -> None:
    submodule(checkout, module)
    shutil.rmtree(checkout.folder / module)
    (checkout.folder / module).mkdir()


HIDING: dict[Callable[[Checkout, str], None], str] = {
    delete: "entry-removed",
    empty_entirely: "entry-removed",
    hide_by_rule: "entry-removed",
    move_into_a_cache: "entry-removed",
    move_into_a_cache_untracked: "entry-removed",
    move_to_a_decoy: "entry-removed",
    link_outwards: "lock-file-displaced",
    link_the_lock_file_outwards: "lock-file-displaced",
    link_to_nowhere: "lock-file-displaced",
    link_to_the_configuration_alone: "entry-removed",
    link_to_another: "entry-removed",
    submodule: "entry-removed",
    empty_submodule: "lock-file-displaced",
}
"""Each way to hide a lock file, and the expected problem code."""


def ignore_everything(checkout: Checkout, module: str) -> None:
    checkout.write({f"{module}/.gitignore": "*\n", ".gitignore": f"{LOCK}\n"})


def link_beside(checkout: Checkout, module: str) -> None:
    (checkout.folder / f"beside-{module}").symlink_to(module)


def another_in_a_cache(checkout: Checkout, module: str) -> None:
    checkout.write({f"{module}/.terraform/modules/x/{LOCK}": lock_text(f"{module}-one")})
    checkout.git("add", "--force", f"{module}/.terraform/modules/x/{LOCK}")


def move_all(checkout: Checkout, module: str) -> None:
    checkout.git("mv", module, f".terragrunt-cache-{module}")
    (checkout.folder / ".terragrunt-cache").mkdir(exist_ok=True)
    checkout.git("mv", f".terragrunt-cache-{module}", f".terragrunt-cache/{module}")


HARMLESS = (ignore_everything, link_beside, another_in_a_cache, move_all)
"""Changes that hide nothing, because Git still tracks the lock file."""

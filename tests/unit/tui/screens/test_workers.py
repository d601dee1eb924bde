"""Only a worker's own dialogs wait for a text field, so the app must know which task opens a dialog."""

import asyncio

from textual.app import App

from lockwarden.tui.screens.workers import is_in_worker, run_in_worker


def test_worker_is_recognized_from_its_first_step_but_its_child_task_is_not():
    answers = {}

    async def child():
        await asyncio.sleep(0)
        answers["child task"] = is_in_worker()

    async def work():
        answers["first step"] = is_in_worker()
        await asyncio.create_task(child())
        answers["later step"] = is_in_worker()

    async def run():
        app = App()
        async with app.run_test():
            # `App.run` starts tasks eagerly, but `run_test` does not.
            asyncio.get_running_loop().set_task_factory(asyncio.eager_task_factory)
            answers["no worker"] = is_in_worker()
            await run_in_worker(app, work, group="test", exclusive=False).wait()

    asyncio.run(run())
    assert answers == {"no worker": False, "first step": True, "child task": False, "later step": True}

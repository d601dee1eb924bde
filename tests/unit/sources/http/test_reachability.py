"""The probe that precedes requests which the user did not ask for. These tests run on a simulated clock."""

import asyncio

import httpx
import pytest
from fakes.simulated_network import FOREVER, SimulatedNetwork

from lockwarden.core.sources.http.reachability import HostProbe
from lockwarden.core.system.probe_results import ProbeResults


def respond_with(status, **details):
    async def serve(_request):
        return httpx.Response(status, **details)

    return serve


async def drop_packets(_request):
    await asyncio.sleep(FOREVER)


async def refuse_connection(request):
    raise httpx.ConnectError("refused", request=request)


@pytest.mark.parametrize(
    ("serve", "is_reachable"),
    [
        pytest.param(respond_with(200, json={"providers.v1": "/v1/"}), True, id="registry"),
        pytest.param(respond_with(404), True, id="Git host"),
        pytest.param(respond_with(302, headers={"location": "https://login.test/"}), True, id="redirect"),
        pytest.param(respond_with(200, content=bytes(100_000)), True, id="large page"),
        pytest.param(respond_with(503), False, id="outage"),
        pytest.param(respond_with(429, headers={"retry-after": "1"}), True, id="rate limit"),
        pytest.param(refuse_connection, False, id="refused"),
        pytest.param(drop_packets, False, id="firewall"),
    ],
)
def test_many_callers_cost_one_request_and_at_most_three_seconds(serve, is_reachable):
    network = SimulatedNetwork(serve)
    probe = HostProbe(network.client, ProbeResults())

    assert network.run(probe.reaches("host.test") for _ in range(20)) == [is_reachable] * 20

    assert [str(request.url) for request in network.requests] == ["https://host.test/.well-known/terraform.json"]
    assert network.seconds <= 3


@pytest.mark.parametrize(("serve", "is_silent"), [(drop_packets, True), (refuse_connection, False)])
def test_only_a_timeout_makes_a_host_silent(serve, is_silent):
    network = SimulatedNetwork(serve)
    assert network.run([HostProbe(network.client, ProbeResults()).is_silent("host.test")]) == [is_silent]


def test_several_hosts_are_probed_at_the_same_time():
    network = SimulatedNetwork(drop_packets)
    probe = HostProbe(network.client, ProbeResults())

    assert network.run(map(probe.reaches, ["a.test", "b.test:8443"])) == [False, False]
    assert network.seconds == 3


@pytest.mark.parametrize(("seconds_later", "requests"), [(299, 0), (301, 1)])
def test_a_later_audit_reuses_the_result_for_five_minutes(seconds_later, requests):
    clock = [0]
    results = ProbeResults(lambda: clock[0])
    blocked = SimulatedNetwork(drop_packets)
    blocked.run([HostProbe(blocked.client, results).reaches("host.test")])
    clock[0] = seconds_later
    connected = SimulatedNetwork(respond_with(200))

    assert connected.run([HostProbe(connected.client, results).reaches("host.test")]) == [bool(requests)]
    assert len(connected.requests) == requests

import socket

import pytest

from sextet import SextetError, start_server


def test_a_mapping_keeps_its_options_and_may_not_require_tls():
    # A relay lasts as long as its server, and the searches of other tests would report it as unused.
    with start_server() as server, socket.create_server(("127.0.0.1", 0)) as service:
        target = {"host": "127.0.0.1", "port": service.getsockname()[1], "sslmode": "prefer"}
        relayed = server.relay(target)
        assert relayed["port"] != target["port"]
        assert {**relayed, "port": target["port"]} == target
        for tls in ({"sslmode": "require"}, {"ssl": object()}):
            with pytest.raises(SextetError, match="Turn TLS off"):
                server.relay({**target, **tls})

"""The file of accepted findings of check_cluster."""

import pytest


def test_accept_file_accepts_only_its_findings(pytester: pytest.Pytester) -> None:
    pytester.maketxtfile(known="# known\nexactly transaction EXEC(SET) a b")
    pytester.makepyfile("""
        import pytest

        @pytest.fixture(scope="session")
        def sextet_options():
            return {"check_cluster": {"accept_file": "known.txt"}}

        def test_known(sextet_client):
            sextet_client.pipeline().set("a", 1).set("b", 1).execute()

        def test_new(sextet_client):
            sextet_client.pipeline().get("a").get("b").execute()
    """)
    result = pytester.runpytest_subprocess()
    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(['*check_cluster={"accept": ?"exactly transaction EXEC(GET) a b"?}'])

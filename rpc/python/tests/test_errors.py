import os
import subprocess
import sys
import tempfile
import unittest

import jubatus


class InstalledTest(unittest.TestCase):
    """The errors are those of an installed msgpackrpc package, if there is one."""

    def run_with(self, error_module, code):
        client = os.path.dirname(os.path.dirname(jubatus.__file__))
        with tempfile.TemporaryDirectory() as folder:
            os.mkdir(os.path.join(folder, "msgpackrpc"))
            with open(os.path.join(folder, "msgpackrpc", "__init__.py"), "w"):
                pass
            with open(os.path.join(folder, "msgpackrpc", "error.py"), "w") as file:
                file.write(error_module)
            environment = dict(os.environ, PYTHONPATH=folder + ":" + client)
            result = subprocess.run([sys.executable, "-c", code], env=environment, stdout=subprocess.PIPE,
                                    stderr=subprocess.STDOUT, universal_newlines=True)
            self.assertEqual(result.returncode, 0, result.stdout)

    def test_working(self):
        self.run_with("class RPCError(Exception): pass\nclass TimeoutError(RPCError): pass\n", """
import jubatus, msgpackrpc.error
assert issubclass(jubatus.TimeoutError, msgpackrpc.error.TimeoutError)
assert issubclass(jubatus.TransportError, msgpackrpc.error.RPCError)
assert str(jubatus.RPCError(b"text")) == "text"
""")

    def test_broken(self):
        self.run_with("import a_module_that_does_not_exist", """
import jubatus
assert issubclass(jubatus.TimeoutError, jubatus.RPCError)
""")


class OutcomeTest(unittest.TestCase):
    def test_a_call_that_may_have_been_executed_is_not_refused(self):
        from jubatus import errors
        from jubatus.common.client import _fail
        for text, kind in (("Connection reset by peer", errors.TransportError), (b"request timed out", errors.TimeoutError),
                           ('rpc_server error: "no"; the call may have been executed', errors.TransportError),
                           ('rpc_server error: "no"', errors.RPCError)):
            with self.assertRaises(errors.RPCError) as raised:
                _fail("train", text)
            self.assertIs(type(raised.exception), kind)


if __name__ == "__main__":
    unittest.main()

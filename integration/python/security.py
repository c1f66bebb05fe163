"""Calls a server with certificates: python3 security.py PORT DIRECTORY TOKEN"""

import os
import pathlib
import pickle
import sys
import tempfile

import jubatus

port, directory, token = sys.argv[1:]
address = "127.0.0.1:" + port

with jubatus.connect(address, tls=pathlib.Path(directory)) as reader:
    assert reader.classifier.get_labels() == {}
    try:
        reader.classifier.clear()
        raise AssertionError("a reader may clear the model")
    except jubatus.RPCError as error:
        assert "clear needs the role admin; this connection has read" in str(error), error

with tempfile.TemporaryDirectory() as authority:
    with open(os.path.join(directory, "ca.crt")) as source, open(os.path.join(authority, "ca.crt"), "w") as copy:
        copy.write(source.read())
    with jubatus.connect(address, tls=authority, token=token) as writer:
        # More than the socket buffers hold, in both directions.
        data = [("label%d" % i, {"text": "word%d " % i * 1000}) for i in range(500)]
        assert writer.classifier.train(data) == len(data)
        results = jubatus.call_each(writer.classifier.classify, [datum for _, datum in data])
        assert len(results) == len(data) and len(results[0][0]) == len(data)
    for arguments, reason in (({"token": "jbt_wrong"}, "refused the token"), ({}, "neither a certificate nor a token")):
        try:
            with jubatus.connect(address, tls=authority, **arguments) as stranger:
                stranger.classifier.get_labels()
            raise AssertionError("a stranger may call methods")
        except jubatus.RPCError as error:
            assert reason in str(error), error

# A pickled connection needs no ca.crt, whose directory is gone by now. One with a certificate reads its key again.
for connection in writer, reader:
    pickled = pickle.dumps(connection)
    assert b"PRIVATE KEY" not in pickled
    with pickle.loads(pickled) as restored:
        assert len(restored.classifier.get_labels()) == len(data)

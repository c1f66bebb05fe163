import contextlib
import itertools
import pickle
import queue
import socket
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from test_rpc import Server

import jubatus
from jubatus import _failover, _gateways, _pool
from jubatus.connection import _parse_all
from jubatus.msgpack import packb

LIMIT = 60  # seconds that only a broken test waits
REFUSED = "connect error in proxy"


class Gateway(Server):
    """A gateway for stat. Its fault is "frozen", "hanging", "closing", "announcing", an error text, or None."""

    def __init__(self, executed):
        self.fault = None
        self.standing = 0  # None for a gateway that lacks the method
        self.received = 0
        self.predictions = []  # the ids of the attempts that it has received
        self.predicted = threading.Event()
        self.discarded = queue.Queue()
        self.executed = executed
        self.before_answer = lambda: None
        self.forgotten = 0  # the first connections, on which nothing arrives any more
        self.numbers = itertools.count()
        super().__init__(self.converse)

    def converse(self, peer):
        peer.number = next(self.numbers)
        while True:
            request = peer.request()
            if self.fault == "frozen" or peer.number < self.forgotten:
                continue
            if request[2] == "__standing__" and self.standing is not None:
                peer.answer(request, self.standing)
                continue
            if request[2] in ("__standing__", "authenticate"):
                peer.answer(request, error=1)
                continue

            if request[2] == "discard_predictions":
                self.discarded.put(request[3])
                peer.answer(request, None)
                continue
            if request[2] == "predict":
                self.predictions.append(int(request[3][-1][len("attempt:"):], 16))
                self.predicted.set()

            self.received += 1
            if self.fault == "closing":
                return
            if self.fault is None:
                self.before_answer()
                self.executed.append(request[3][1])
                peer.answer(request, request[2] == "push" or 1.0)
            elif self.fault == "announcing":
                reply = packb([1, request[1], None, 2.0])
                peer.connection.sendall(reply[:1])
                self.before_answer()
                peer.connection.sendall(reply[1:])
            elif self.fault != "hanging":
                peer.answer(request, error=self.fault)


class PoolTest(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.patch(_gateways, _TICK=0.005)
        self.patch(_failover, PATIENCE=LIMIT)
        self.patch(jubatus.rpc, _PLAIN_IDLE=LIMIT)  # a stall must not change the numbers of connections

    def patch(self, module, **values):
        self.stack.enter_context(mock.patch.multiple(module, **values))

    def start(self, count=2, timeout=LIMIT):
        """Returns a client of new gateways, whose first call goes to the first one."""
        self.executed = []
        self.gateways = [self.stack.enter_context(Gateway(self.executed)) for _ in range(count)]
        addresses = _parse_all("127.0.0.1:%d" % gateway.port for gateway in self.gateways)
        self.pool = self.stack.enter_context(_pool.Pool(addresses, timeout))
        self.pool._gateways._next = 0
        return jubatus.Connection(self.pool, "model").stat

    def hurry(self):
        """Makes calls leave a silent gateway soon. They get more rounds, in case the healthy one is slow, too."""
        self.patch(_failover, PATIENCE=0.05, PAUSES=(0,) * 10)

    def test_lists(self):
        for value in " a:1 ,,[::1], a:1,", ["a:1", "[::1]:9199", "", "[::1]"]:
            self.assertEqual(list(map(str, _parse_all(value))), ["a:1", "[::1]:9199"])
        for value in " , ", [], "a:1,b:port":
            with self.assertRaisesRegex(ValueError, "want an address"):
                _parse_all(value)

    def test_queries_are_spread(self):
        stat = self.start(3)
        for _ in range(12):
            stat.sum("key")
        self.assertEqual([(g.received, g.connections) for g in self.gateways], [(4, 1)] * 3)

    def test_updates_of_a_thread_keep_their_gateway(self):
        stat = self.start(3)
        for _ in range(12):
            stat.push("key", 1)
        self.assertEqual([(g.received, g.connections) for g in self.gateways], [(12, 1), (0, 0), (0, 0)])

    def test_updates_of_a_thread_keep_their_socket(self):
        self.patch(_gateways, _RESERVATION=LIMIT)
        stat = self.start(1)
        stat.push("key", 1)
        own = self.pool._gateways.all[0].own_channel()
        with ThreadPoolExecutor(1) as other:
            other.submit(stat.push, "key", 2).result()
            stat.push("key", 3)
        self.assertIs(self.pool._gateways.all[0].idle[-1], own)
        self.assertEqual(self.gateways[0].connections, 2)

    def test_a_long_update_does_not_cost_the_next_its_socket(self):
        self.patch(jubatus.rpc, _PLAIN_IDLE=0, _JUST_ANSWERED=LIMIT)
        stat = self.start(1)
        stat.push("key", 1)
        before = self.gateways[0].connections
        for _ in range(3):
            stat.push("key", 1)
        self.assertEqual(self.gateways[0].connections, before)

    def test_only_the_best_standing_is_used(self):
        for standings, used in ((2, 0, None), [1, 2]), ((1, 2, 0), [2]), ((2, 1, 1), [1, 2]):
            with self.subTest(standings):
                stat = self.start(3)
                for gateway, standing in zip(self.gateways, standings):
                    gateway.standing = standing
                for _ in range(6):
                    stat.sum("key")
                    stat.push("key", 1)
                self.assertEqual([i for i, gateway in enumerate(self.gateways) if gateway.received], used)

    def test_isolated_gateway_is_the_last_resort(self):
        self.patch(_failover, PAUSES=(0,))
        stat = self.start()
        self.gateways[1].standing = 2
        self.gateways[0].fault = REFUSED
        self.assertRaisesRegex(jubatus.RPCError, REFUSED, stat.sum, "key")
        self.gateways[0].fault = "closing"
        self.assertEqual(stat.sum("key"), 1)

    def test_calls_continue_if_all_are_isolated(self):
        stat = self.start()
        for gateway in self.gateways:
            gateway.standing = 2
        self.assertEqual(jubatus.call_each(stat.sum, "abc"), [1, 1, 1])

    def test_pipeline_leaves_an_isolated_gateway(self):
        self.patch(_gateways, PING_INTERVAL=0.01)
        self.start()
        pending = self.pool.call_async("push", "model", 0, 1)
        self.gateways[0].standing = 2
        deadline = time.monotonic() + LIMIT
        while not self.gateways[1].received:
            self.assertLess(time.monotonic(), deadline)
            following = self.pool.call_async("push", "model", time.monotonic(), 1)
            pending.get()
            pending = following
        pending.get()
        self.assertEqual(self.executed, sorted(self.executed))

    def test_dead_address(self):
        self.start(1)
        with socket.create_server(("127.0.0.1", 0)) as unused:
            dead = "127.0.0.1:%d" % unused.getsockname()[1]
        with jubatus.connect([dead, str(self.pool.address)]) as connection:
            for key in "abc":
                connection.stat.push(key, 1)
        self.assertEqual(self.executed, list("abc"))

    def test_queries_always_move(self):
        self.hurry()
        for fault in "frozen", "hanging", "closing", REFUSED, "request timed out":
            with self.subTest(fault):
                stat = self.start()
                self.gateways[0].fault = fault
                self.assertEqual(jubatus.call_each(stat.sum, "abc"), [1, 1, 1])

    def test_unexecuted_updates_move_in_order(self):
        self.hurry()
        self.patch(jubatus.connection, _WINDOW=8)
        keys = list(map(str, range(30)))
        for fault in "frozen", REFUSED:
            with self.subTest(fault):
                stat = self.start()
                self.gateways[0].fault = fault
                jubatus.call_each(stat.push, keys, range(30))
                self.assertEqual(self.executed, keys)

    def test_each_call_of_a_series_has_its_own_outcome(self):
        """The first gateway fails in the middle of calls that were sent together."""
        keys = list(map(str, range(200)))
        for fault, moves in (REFUSED, True), ("closing", False), ("a wrong key", False):
            with self.subTest(fault):
                stat = self.start()

                def fail_after_the_tenth():
                    if len(self.executed) == 9:
                        self.gateways[0].fault = fault

                self.gateways[0].before_answer = fail_after_the_tenth
                if moves:
                    self.assertEqual(jubatus.call_each(stat.push, keys, range(200)), [True] * 200)
                else:
                    self.assertRaises(jubatus.RPCError, jubatus.call_each, stat.push, keys, range(200))
                self.assertEqual(self.executed, keys if moves else keys[:10])

    def test_series_keeps_its_order_with_other_calls(self):
        stat = self.start(1)

        def keys():
            for key in "abcd":
                yield key
                if key == "b":
                    stat.sum("between")
            yield object()

        with self.assertRaisesRegex(TypeError, "argument 1 of push"):
            jubatus.call_each(stat.push, keys(), range(5))
        self.assertEqual(self.executed, ["a", "b", "between", "c", "d"])

    def test_other_updates_stay(self):
        for fault in "closing", "request timed out", REFUSED + "; the call may have been executed", "a wrong key":
            with self.subTest(fault):
                stat = self.start()
                self.gateways[0].fault = fault
                self.assertRaises(jubatus.RPCError, stat.push, "key", 1)
                self.assertEqual([gateway.received for gateway in self.gateways], [1, 0])

    def test_no_call_overtakes_one_that_all_gateways_refuse(self):
        self.patch(_failover, PAUSES=())
        self.start()
        self.gateways[0].fault = REFUSED
        first, second = [self.pool.call_async("push", "model", key, 1) for key in "ab"]
        first.get()
        self.gateways[1].fault = REFUSED
        self.assertRaisesRegex(jubatus.TransportError, "not sent", self.pool.call_async, "push", "model", "c", 1)
        self.assertRaisesRegex(jubatus.RPCError, REFUSED, second.get)
        self.assertEqual(self.executed, ["a"])

    def test_update_at_a_silent_gateway_is_abandoned(self):
        self.patch(_gateways, SILENCE_LIMIT=0.05, PING_INTERVAL=0.01)
        self.start()
        call = self.pool.call_async("push", "model", "key", 1)
        self.gateways[0].fault = "frozen"
        self.assertRaisesRegex(jubatus.TransportError, "stopped answering", call.get)
        self.assertEqual(self.executed, [])

    def test_slow_query_outlasts_its_hedge(self):
        self.hurry()
        stat = self.start()
        self.gateways[0].before_answer = lambda: time.sleep(0.15)
        self.gateways[1].fault = "hanging"
        self.assertEqual(stat.sum("key"), 1)

    def test_unused_predictions_are_discarded(self):
        for faults, loser in (("hanging", None), 0), (("closing", None), 0), ((None, "hanging"), 1):
            with self.subTest(faults):
                self.hurry()
                self.start()
                discarded = queue.Queue()
                for gateway, fault in zip(self.gateways, faults):
                    gateway.fault, gateway.discarded = fault, discarded
                first, second = self.gateways
                if loser == 1:
                    first.before_answer = lambda: second.predicted.wait(LIMIT)

                self.assertEqual(self.pool.call("predict", "model", "datum"), 1)
                model, unused = discarded.get(timeout=LIMIT)
                self.assertEqual(model, "model")
                self.assertIn(self.gateways[loser].predictions[0], unused)
                self.assertNotIn(self.gateways[1 - loser].predictions[-1], unused)

    def test_a_used_prediction_is_not_discarded(self):
        self.start()
        self.pool.call("predict", "model", "datum")
        self.pool.close()
        self.assertEqual([(len(g.predictions), g.discarded.qsize()) for g in self.gateways], [(1, 0), (0, 0)])

    def announced_query(self, after_announcement):
        """Returns the result of a query that loses its patience once the first gateway has announced the reply."""
        stat = self.start()
        channels = self.pool._gateways.all[0].busy
        self.patch(_gateways, PING_INTERVAL=0.01)
        self.patch(_failover.Request, _connect_limit=lambda *_: LIMIT,
                   _patience=lambda _: 0 if any(channel.announced for channel in channels) else LIMIT)
        self.gateways[0].fault = "announcing"
        self.gateways[0].before_answer = after_announcement
        return stat.sum("key")

    def test_announced_query_is_not_hedged(self):
        self.patch(_gateways.Gateway, is_silent=lambda *_: False)  # a stall must not count as trouble
        self.assertEqual(self.announced_query(lambda: time.sleep(0.1)), 2)
        self.assertEqual(self.gateways[1].received, 0)

    def test_announced_query_leaves_a_gateway_in_trouble(self):
        for trouble in {"fault": "frozen"}, {"standing": 1}:
            with self.subTest(trouble):
                answered = threading.Event()

                def hang():
                    self.patch(self.gateways[0], **trouble)
                    answered.wait(LIMIT / 2)

                result = self.announced_query(hang)
                answered.set()
                self.assertEqual(result, 1)

    def test_gateway_returns(self):
        self.patch(_gateways, _MAX_PENALTY=0.01)
        stat = self.start()
        self.gateways[0].fault = "closing"
        stat.sum("key")
        self.gateways[0].fault = None
        deadline = time.monotonic() + LIMIT
        while self.gateways[0].received < 2:
            self.assertLess(time.monotonic(), deadline)
            stat.sum("key")

    def test_single_address_is_not_retried(self):
        stat = self.start(1)
        self.gateways[0].fault = "closing"
        self.assertRaises(jubatus.TransportError, stat.sum, "key")
        self.assertEqual(self.gateways[0].received, 1)

    def test_threads_have_their_own_sockets_up_to_a_limit(self):
        self.patch(_pool, SIZE=3)
        stat = self.start(1)
        self.gateways[0].before_answer = threading.Barrier(3, timeout=LIMIT).wait
        with ThreadPoolExecutor(9) as threads:
            self.assertEqual(sum(threads.map(stat.sum, "abcdefghi")), 9)
        self.assertEqual(self.gateways[0].connections, 3)

    def test_dead_socket_takes_its_siblings_along(self):
        stat = self.start(1)
        gateway = self.gateways[0]
        gateway.before_answer = threading.Barrier(3, timeout=LIMIT).wait
        with ThreadPoolExecutor(3) as threads:
            self.assertEqual(sum(threads.map(stat.sum, "abc")), 3)
        gateway.before_answer = lambda: None

        gateway.forgotten = 3
        with mock.patch.object(self.pool, "_timeout", 0.01):
            self.assertRaises(jubatus.TimeoutError, stat.sum, "key")
        self.assertEqual(stat.sum("key"), 1)
        self.assertEqual(gateway.connections, 4)

    def test_waiting_for_a_socket_times_out(self):
        self.patch(_pool, SIZE=0)
        self.assertRaisesRegex(jubatus.TimeoutError, "sockets were in use", self.start(1, 0.01).sum, "key")

    def test_ended_thread_frees_its_socket(self):
        self.patch(_pool, SIZE=1)
        stat = self.start(1)
        with ThreadPoolExecutor(1) as threads:
            call = threads.submit(self.pool.call_async, "push", "model", "first", 1).result()
        stat.push("second", 1)
        self.assertEqual(self.executed, ["first", "second"])
        self.assertIs(call.get(), True)

    def test_pickle(self):
        self.start()
        with jubatus.connect(map(str, self.pool.addresses), "model", token="secret") as connection:
            connection.stat.push("original", 1)
            pickled = pickle.dumps(connection)
        with pickle.loads(pickled) as copy:
            copy.stat.push("copy", 1)
            self.assertEqual((repr(copy), copy.stat.get_name()), (repr(connection), "model"))
        self.assertIn(b"secret", pickled)
        self.assertEqual(self.executed, ["original", "copy"])


if __name__ == "__main__":
    unittest.main()

import os
import unittest
from unittest import mock

import redis

import sextet


class VisitsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(sextet.start_server())
        cls.enterClassContext(mock.patch.dict(os.environ, cls.server.environment))

    def setUp(self):
        self.enterContext(self.server.isolated())
        self.redis = self.enterContext(redis.from_url(os.environ["REDIS_URL"]))

    def test_first_visit(self):
        self.assertEqual(self.redis.incr("visits"), 1)

    def test_no_visits(self):
        self.assertIsNone(self.redis.get("visits"))

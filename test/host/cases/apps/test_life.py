"""Each application of test/apps lives through life.py. make test-apps runs these tests."""
import application
import life
from node import alone, long, real_timeouts


def life_of(name):
    def test():
        life.live(application.load(name))
    test.application = True
    return alone(long(real_timeouts(test)))


globals().update({"test_" + name: life_of(name) for name in application.names()})

"""The pause and the lease of a standby, with the freezer of cgroups v2."""
import test_standby


def test_a_host_halts_before_its_standby_takes_over():
    test_standby.test_a_host_that_is_cut_off_halts_before_its_standby_takes_over()

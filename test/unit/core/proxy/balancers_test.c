/* balancers_test.c - when the load balancers of a leaving proxy have noticed.
 */
#include "core/proxy/balancers.h"

#include "core/proxy/gates.h"
#include "test/t.h"

#define HEAD "# table: balancers, type: ipv6, size:64, used:1\n"
#define ROW(ip, count)                                                         \
	"0x55e0: key=::ffff:" ip " use=0 exp=99213 shard=0 "                   \
	"http_req_cnt=" #count "\n"
#define A "10.0.0.8"
#define B "10.0.0.9"

T(a_single_request_is_no_balancer_but_two_across_a_reload_are)
{
	struct balancers b = { 0 };

	balancers_read(&b, HEAD ROW(A, 1), 1000);
	balancers_read(&b, HEAD ROW(A, 1), 2000);
	OK(!balancers_exist(&b));
	balancers_reloaded(&b, false, 3000);
	balancers_read(&b, HEAD ROW(A, 1), 4000);
	OK(balancers_exist(&b));
	balancers_read(&b, HEAD, 4000 + BALANCER_SILENCE_MS);
	OK(!balancers_exist(&b));
}

T(the_slowest_balancer_decides)
{
	struct balancers b = { 0 };

	balancers_read(&b, HEAD ROW(A, 900) ROW(B, 60), 1000);
	OK(!balancers_have_noticed(&b, 99000));
	balancers_reloaded(&b, true, 2000);
	balancers_read(&b, HEAD ROW(A, 30) ROW(B, 4), 62000);
	OK(!balancers_have_noticed(&b, 62000));
	balancers_reloaded(&b, true, 63000);
	balancers_read(&b, HEAD ROW(B, 1), 77000);
	OK(balancers_have_noticed(&b, 77000));
}

T(a_cancelled_leave_counts_again_and_fast_checks_do_not_shorten_it)
{
	struct balancers b = { 0 };

	balancers_reloaded(&b, true, 1000);
	balancers_read(&b, HEAD ROW(A, 50), 2000);
	OK(!balancers_have_noticed(&b, 2000));
	OK(balancers_have_noticed(&b, 1000 + BALANCER_NOTICE_MS));
	balancers_reloaded(&b, false, 20000);
	balancers_reloaded(&b, true, 21000);
	OK(!balancers_have_noticed(&b, 60000));
}

T(damaged_lines_are_skipped)
{
	struct balancers b = { 0 };

	balancers_read(&b, "0x1: key=x\n http_req_cnt=9\n0x2: key=", 1000);
	EQ(b.count, 0);
}

T(only_requests_that_can_end_are_awaited)
{
#define LINE(fe, age, exp)                                                     \
	"0x1: proto=tcpv4 fe=" fe " be=b srv=s age=" age " exp=" exp " rc=0\n"
	OK(sessions_have_long_request(LINE("web", "1m2s", "4m")));
	OK(sessions_have_long_request(LINE("web", "12s", "4m")));
	OK(!sessions_have_long_request(LINE("web", "1s", "4m")));
	OK(!sessions_have_long_request(LINE("web", "2h", "23d23h")));
	OK(!sessions_have_long_request(LINE("GLOBAL", "9s", "")));
}

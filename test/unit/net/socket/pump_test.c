/* pump_test.c - data between two sockets, of which one goes away. A pump that
 * does not end makes the test time out. */
#include "net/socket/pump.h"

#include <sys/socket.h>
#include <unistd.h>

#include "test/t.h"

T(the_last_data_of_a_side_that_went_away_arrive)
{
	int a[2], b[2];
	char got[16] = "";

	OK(socketpair(AF_UNIX, SOCK_STREAM, 0, a) == 0);
	OK(socketpair(AF_UNIX, SOCK_STREAM, 0, b) == 0);
	EQ(write(a[0], "unread", 6), 6);
	EQ(write(b[0], "answer", 6), 6);
	close(b[0]);
	pump(a[1], b[1], "", 0);
	EQ(recv(a[0], got, sizeof(got) - 1, MSG_DONTWAIT), 6);
	EQ_STR(got, "answer");
	close(a[0]);
	close(a[1]);
	close(b[1]);
}

T(it_ends_with_one_side_even_if_the_other_is_silent)
{
	int a[2], b[2];
	char got;

	OK(socketpair(AF_UNIX, SOCK_STREAM, 0, a) == 0);
	OK(socketpair(AF_UNIX, SOCK_STREAM, 0, b) == 0);
	close(a[0]);
	pump(a[1], b[1], "", 0);
	EQ(recv(b[0], &got, 1, MSG_DONTWAIT), 0);
	close(a[1]);
	close(b[0]);
	close(b[1]);
}

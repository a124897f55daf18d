/* tiny.c - the one program of the stored image, for x86-64; it has 1 kB.
 * "tiny FILE" prints the file, or exits with 3. "tiny" serves all files by HTTP
 * at port 80. */
__asm__(".globl _start\n_start: mov %rsp, %rdi\ncall begin");

enum {
	READ,
	WRITE,
	OPEN,
	CLOSE,
	SOCKET = 41,
	ACCEPT = 43,
	BIND = 49,
	LISTEN,
	FORK = 57,
	EXIT = 60
};

static long
sys(long n, long a, long b, long c)
{
	__asm__ volatile("syscall"
			 : "+a"(n)
			 : "D"(a), "S"(b), "d"(c)
			 : "rcx", "r11", "memory");
	return n;
}

static void
print_and_exit(long path, long to)
{
	char text[4096];
	long n, file = sys(OPEN, path, 0, 0);

	while ((n = sys(READ, file, (long)text, sizeof(text))) > 0)
		sys(WRITE, to, (long)text, n);
	sys(EXIT, file < 0 ? 3 : 0, 0, 0);
}

void
begin(long *stack)
{
	static const char address[16] = { 2, 0, 0, 80 };
	char request[4096];
	long door = sys(SOCKET, 2, 1, 0), client, n, end = 4;

	if (stack[0] > 1)
		print_and_exit(stack[2], 1);
	sys(BIND, door, (long)address, 16);
	sys(LISTEN, door, 16, 0);
	while (client = sys(ACCEPT, door, 0, 0), sys(FORK, 0, 0, 0) != 0)
		sys(CLOSE, client, 0, 0);
	n = sys(READ, client, (long)request, sizeof(request) - 1);
	while (end < n && request[end] != ' ')
		end++;
	request[end] = '\0';
	sys(WRITE, client, (long)"HTTP/1.0 200 OK\r\n\r\n", 19);
	print_and_exit((long)request + 4, client);
}

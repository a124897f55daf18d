// commands.js - the command lines that "swarm ui" runs for the owner's page, if
// net/ui/commands.c allows them, and the lists that they print.
'use strict';

const LIST_MS = 4000; // a list that is shown is read again after this time
const SESSION_MS = 30000; // an administrator may change the role

// ---- the user -----------------------------------------------------------

/** @type {Session | undefined} */
let session;
let sessionDue = 0, allowed = /$./;

// Returns whether the user's role allows a command line or a request, such as
// "shell". The patterns are those of net/ui/commands.c.
/** @param {string} line */
const may = (line) => allowed.test(line);

// A failure leaves the last answer; poll() reports a lost connection.
async function readSession() {
	if (!hasToken || session && Date.now() < sessionDue)
		return;
	sessionDue = Date.now() + SESSION_MS;
	session = await send('session', { signal: AbortSignal.timeout(ASK_MS) }).then((a) => a.json()).catch(() => session);
	if (!session)
		return;
	const { Name, Role, Stacks } = session.User;
	allowed = new RegExp(`^(${session.May.join('|').replace(/[*#]/g, '.+')})$`);
	say($('cluster'), session.Cluster || 'swarm');
	flag($('cluster'), 'named', session.Cluster);
	$('user').replaceChildren(Name && make('b', {}, `${Name} `), Role);
	$('user').title = Stacks.length > 0 ? `Stacks: ${Stacks.join(', ')}` : 'All stacks';
	$('user').hidden = false;
}

// ---- commands -----------------------------------------------------------

// Passes the output to put as it comes, and "" once the command has started.
// Returns the exit code, or NaN.
/** @param {string} line @param {(text: string) => void} put @param {AbortSignal} signal */
async function run(line, put, signal) {
	// The server refuses a name with "%", so no name is cut off or split.
	const query = line.replace(/[^\w .*/=:-]/g, '%').replaceAll(' ', '+');
	// With the page's policy, no-referrer, a browser may send "Origin: null".
	// With keepalive, it sends the request even if the tab is closed first.
	const answer = await send(`command?${query}`,
		{ method: 'POST', referrerPolicy: 'strict-origin', keepalive: true, signal });
	put('');
	const reader = must(answer.body).pipeThrough(new TextDecoderStream()).getReader();
	for (let end = ''; ;) {
		const { done, value } = await reader.read();
		if (done)
			return parseInt(end.slice(1));
		const [, text, rest] = must(/^([^\0]*)(.*)$/s.exec(end + value));
		end = rest;
		put(text);
	}
}

// Returns the exit code and the whole output.
/** @param {string} line @param {AbortSignal} signal */
async function outputOf(line, signal) {
	let text = '';
	const code = await run(line, (piece) => text += piece, signal).catch((e) => (text = failure(e).message, NaN));
	return { code, text };
}

// ---- lists --------------------------------------------------------------

/** @type {Map<string, Listing>} */
const lists = new Map(); // of this view, by command line
/** @param {string} text */
const jsonLines = (text) => text.split('\n').filter((l) => /^\[?{/.test(l)).flatMap((l) => JSON.parse(l));

const outdateLists = () => lists.forEach((l) => l.due = l.due === Infinity ? l.due : 0);

function forgetLists() {
	lists.forEach((l) => l.stop?.abort());
	lists.clear();
}

/** @param {Listing} l @param {string} line @param {number} everyMs */
async function readList(l, line, everyMs) {
	let text = '';
	l.due = Infinity;
	l.stop = new AbortController();
	const timer = setTimeout(() => l.stop?.abort(new DOMException('', 'TimeoutError')), 2 * ASK_MS);
	try {
		const isWell = await run(line, (piece) => text += piece, l.stop.signal) === 0;
		// "problems" fails while there are any, and its list is whole.
		l.error = isWell || /^{.*}\n$/s.test(text) ? '' : text.replace(/^\[]/, '');
		l.rows = l.error ? l.rows : jsonLines(text);
	} catch (e) {
		l.error = failure(e).message || 'The cluster is not responding.';
	}
	clearTimeout(timer);
	l.due = Date.now() + everyMs;
	drawSoon();
}

// Returns the command's last output, and runs it again when due.
/** @param {string} line */
function listing(line, everyMs = LIST_MS) {
	const l = lists.get(line) || { due: 0 };
	lists.set(line, l);
	if (l.due <= Date.now() && !document.hidden && may(line))
		readList(l, line, everyMs);
	return l;
}

/** @param {string} line */
const rowsOf = (line) => /** @type {Words[]} */ (listing(line).rows || []);

// Returns draw(rows), or false if the user may not see them.
/**
 * @template [T=Words]
 * @param {string} line
 * @param {(rows: T[]) => Child} draw
 * @param {{ everyMs?: number }} [options]
 */
function listed(line, draw, { everyMs } = {}) {
	const l = listing(line, everyMs);
	if (!may(line))
		return false;
	if (l.error && !(trouble && l.rows)) // then the whole page is marked as old
		return make('p', { className: 'warn' }, l.error);
	return make('div', {}, l.rows ? draw(/** @type {T[]} */ (l.rows)) : remark('Loading …'));
}

/** @param {string} title @param {string} line @param {(rows: Words[]) => Child} draw @param {Child} [button] */
const listSection = (title, line, draw, button) => may(line) &&
	make('section', {}, make('header', {}, make('h3', {}, title), button), listed(line, draw));

// A section that is left out while it has no rows.
/** @param {string} title @param {string} line @param {(row: Words) => boolean} test @param {Columns<Words>} columns */
const summary = (title, line, test, columns) => make('div', {},
	(rowsOf(line).some(test) || listing(line).error && !trouble || null) && listSection(title, line, (list) => table(list.filter(test), columns)));

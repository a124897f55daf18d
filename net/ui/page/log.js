// log.js - follows the log of a task or a service, with times and a search.
'use strict';

const LOG_LINES = 3000;
const LOG_TAIL = 500; // lines of each task at first, if there are few tasks
const LINE_MAX = 65536; // characters; a longer line is split

// Docker's frames: the stream (1: output, 2: errors, 3: the daemon), three zeros,
// a length. The log of a terminal has none.
function unframe(put) {
	let rest = new Uint8Array(0), framed = null;
	return (piece) => {
		const all = new Uint8Array(rest.length + piece.length);
		all.set(rest);
		all.set(piece, rest.length);
		let at = 0;
		if (framed === null && all.length >= 4)
			framed = all[0] < 4 && !all[1] && !all[2] && !all[3];
		if (framed === false)
			put(all, 1), at = all.length;
		while (framed && all.length - at >= 8) {
			const len = new DataView(all.buffer, at + 4).getUint32(0);
			if (all.length - at - 8 < len)
				break;
			put(all.subarray(at + 8, at + 8 + len), all[at]);
			at += 8 + len;
		}
		rest = all.slice(at);
	};
}

// Colours of terminals, and other orders to them, are left out.
const plain = (s) => s.replace(/\x1b(\[[0-9;?]*[A-Za-z]|\][^\x07]*\x07)|[\x00-\x08\x0b-\x1f\x7f]/g, '');

// A line is "TIME KEY=VALUE,... TEXT".
function logLine(line, from, named) {
	const [, time = '', details = '', text = line] = /^(\d{4}-\S+Z) (\S*) (.*)$/s.exec(line) || [];
	const said = new URLSearchParams(details.replaceAll(',', '&'));
	const task = tasks.get(said.get('com.docker.swarm.task.id'));
	const name = task ? taskName(task.data, true) : said.get('swarm.slot') || '';
	return make('div', { className: from === 2 ? 'err' : '', time },
		time && make('time', { title: time }, `${clock(Date.parse(time))} `),
		named && time && make('b', {}, `${name}@${hostName(said.get('com.docker.swarm.node.id'))} `), text);
}

const sift = (log, e) => e.hidden = !contains(e.textContent, log.search.value);

// Hosts answer one after the other, so lines are sorted by their time.
function addLine(log, e) {
	let before = log.lines.lastChild;
	while (before && e.time && before.time > e.time)
		before = before.previousSibling;
	sift(log, e);
	log.lines.insertBefore(e, before ? before.nextSibling : log.lines.firstChild);
	if (log.lines.childNodes.length > LOG_LINES)
		log.lines.firstChild.remove();
}

function countLines(log) {
	const all = [...log.lines.children];
	say(log.found, (log.search.value ? `${all.filter((e) => !e.hidden).length} of ` : '') + count(all.length, 'line'));
}

// Returns what the daemon has to say at the end.
async function readLog(log, signal) {
	const { lines, note } = log, texts = [0, 1, 2, 3].map(() => new TextDecoder());
	const rest = ['', '', '', ''];
	const add = unframe((bytes, from) => {
		rest[from] += texts[from].decode(bytes, { stream: true });
		if (from === 3)
			return;
		const whole = rest[from].split('\n');
		rest[from] = whole.at(-1).length > LINE_MAX ? '' : whole.pop();
		whole.forEach((line) => addLine(log, logLine(plain(line), from, log.named)));
	});
	const answer = await ask(`${log.path}/logs?stdout=1&stderr=1&timestamps=1&details=1&frames=1&follow=1&tail=${log.tail}`, signal);
	const reader = answer.body.getReader();
	lines.replaceChildren(); // after a lost connection it is read again
	for (;;) {
		const { done, value } = await reader.read();
		if (done)
			break;
		const atEnd = lines.scrollHeight - lines.scrollTop - lines.clientHeight < 40;
		add(value);
		countLines(log);
		say(note, rest[3]);
		if (atEnd)
			lines.scrollTop = lines.scrollHeight;
	}
	for (const from of [1, 2].filter((i) => rest[i]))
		addLine(log, logLine(plain(rest[from]), from, log.named));
	return rest[3];
}

// path is "tasks/ID" or "services/ID". Returns a function that ends it.
function followLog(path, parent, taskCount = 1) {
	const stop = new AbortController();
	const log = {
		path,
		named: path.startsWith('services'),
		tail: Math.min(LOG_TAIL, Math.ceil(LOG_LINES / taskCount)),
		lines: make('pre', { tabIndex: 0 }),
		found: make('span'),
		note: make('p', { className: 'note-dark', role: 'status' }, 'No lines yet.'),
		search: make('input', { type: 'search', placeholder: 'Search the log', ariaLabel: 'Search the log' }),
	};
	const read = async () => {
		let again = log.named; // a service outlasts its tasks
		try {
			const why = await readLog(log, stop.signal);
			say(log.note, why || (!log.lines.firstChild ? 'The log is empty.' : again ? '' : 'The task has ended.'));
		} catch (e) {
			again = !stop.signal.aborted && !(e.status < 500);
			say(log.note, e instanceof TypeError ? 'The connection is lost. Trying again …' : e.message);
		}
		if (again)
			setTimeout(read, POLL_MS);
	};
	log.search.oninput = () => {
		[...log.lines.children].forEach((e) => sift(log, e));
		countLines(log);
	};
	parent.append(make('header', {}, log.search, log.found), log.lines, log.note);
	read();
	return () => stop.abort();
}

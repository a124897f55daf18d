// log.js - follows the log of a task or a service, with times and a search.
'use strict';

const LOG_LINES = 3000;
const LOG_TAIL = 500; // lines of each task at first, if there are few tasks
const LINE_MAX = 4000; // characters of a line that are shown

// Docker's frames: the stream (1: output, 2: errors, 3: the daemon), three zeros,
// a length. The log of a terminal has none.
/** @param {(bytes: Uint8Array, stream: number) => void} put @returns {(piece: Uint8Array) => void} */
function unframe(put) {
	let rest = new Uint8Array(0);
	/** @type {boolean | null} */
	let framed = null;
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
/** @param {string} s */
const plain = (s) => s.replace(/\x1b(\[[0-9;?]*[A-Za-z]|\][^\x07]*\x07)|[\x00-\x08\x0b-\x1f\x7f]/g, '');

// A line is "TIME KEY=VALUE,... TEXT".
/** @param {string} line @param {number} from @param {boolean} named */
function logLine(line, from, named) {
	const [, time = '', details = '', text = line] = /^(\d{4}-\S+Z) (\S*) (.*)$/s.exec(line) || [];
	const said = new URLSearchParams(details.replaceAll(',', '&'));
	const task = tasks.get(said.get('com.docker.swarm.task.id') ?? '');
	const name = task ? taskName(task.data, true) : said.get('swarm.slot') || '';
	const e = make('div', { className: from === 2 ? 'err' : '' },
		time && make('time', { title: time }, `${clock(Date.parse(time))} `),
		named && time && make('b', {}, `${name}@${hostName(said.get('com.docker.swarm.node.id') ?? '')} `),
		text.length > LINE_MAX ? `${text.slice(0, LINE_MAX)} …` : text);
	return Object.assign(e, { time });
}

/** @param {Log} log @param {HTMLElement} e */
const sift = (log, e) => e.hidden = !contains(e.textContent, log.search.value);

// Hosts answer one after the other, so lines are sorted by their time.
/** @param {Log} log @param {LogLine} e */
function addLine(log, e) {
	let before = log.lines.lastChild;
	while (before && e.time && /** @type {LogLine} */ (before).time > e.time)
		before = before.previousSibling;
	sift(log, e);
	log.lines.insertBefore(e, before ? before.nextSibling : log.lines.firstChild);
}

/** @param {Log} log */
function countLines(log) {
	const all = childrenOf(log.lines);
	say(log.found, (log.search.value ? `${all.filter((e) => !e.hidden).length} of ` : '') + count(all.length, 'line'));
}

// Draws many lines at once, so a flood leaves the page time for its user.
/** @param {Log} log */
function drawLines(log) {
	const { lines } = log, atEnd = lines.scrollHeight - lines.scrollTop - lines.clientHeight < 40;
	clearTimeout(log.timer);
	log.timer = 0;
	log.fresh.splice(0).map(([line, from]) => logLine(plain(line), from, log.named))
		.sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time)).forEach((e) => addLine(log, e));
	for (let n = lines.childElementCount; n > LOG_LINES; n--)
		lines.firstChild?.remove();
	countLines(log);
	if (atEnd)
		lines.scrollTop = lines.scrollHeight;
}

// Returns what the daemon has to say at the end. A frame ends its line, because
// the next may be of another task.
/** @param {Log} log @param {AbortSignal} signal */
async function readLog(log, signal) {
	const decoder = new TextDecoder();
	let why = '';
	const add = unframe((bytes, from) => {
		const text = decoder.decode(bytes);
		if (from === 3)
			why = text;
		else
			text.split('\n').filter(Boolean).forEach((line) => log.fresh.push([line, from]));
	});
	const answer = await ask(`${log.path}/logs?stdout=1&stderr=1&timestamps=1&details=1&frames=1&follow=1&removed=1&tail=${log.tail}`, signal);
	const reader = must(answer.body).getReader();
	log.lines.replaceChildren(); // after a lost connection it is read again
	for (;;) {
		const { done, value } = await reader.read();
		if (done)
			break;
		add(value);
		log.fresh.splice(0, log.fresh.length - LOG_LINES);
		log.timer ||= setTimeout(drawLines, PAUSE_MS, log);
		say(log.note, why);
	}
	drawLines(log);
	return why;
}

// path is "tasks/ID" or "services/ID". taskCount is -1 for a service that was
// removed. Returns a function that ends it.
/** @param {string} path @param {Element} parent */
function followLog(path, parent, taskCount = 1) {
	const stop = new AbortController();
	/** @type {Log} */
	const log = {
		path,
		named: path.startsWith('services'),
		tail: Math.min(LOG_TAIL, Math.ceil(LOG_LINES / Math.max(1, taskCount))),
		lines: make('pre', { tabIndex: 0 }),
		fresh: [], // lines that are not drawn yet, each with its stream
		found: make('span'),
		note: make('p', { className: 'note-dark', role: 'status' }, 'No lines yet.'),
		search: make('input', { type: 'search', placeholder: 'Search the log', ariaLabel: 'Search the log' }),
	};
	const read = async () => {
		let again = log.named && taskCount >= 0; // a service outlasts its tasks
		try {
			const why = await readLog(log, stop.signal);
			say(log.note, why || (!log.lines.firstChild ? 'The log is empty.' : log.named ? '' : 'The task has exited.'));
		} catch (e) {
			again = !stop.signal.aborted && (failure(e).status ?? 500) >= 500;
			say(log.note, e instanceof TypeError ? 'The connection was lost. Trying again …' : failure(e).message);
		}
		if (again)
			setTimeout(read, POLL_MS);
	};
	log.search.oninput = () => {
		childrenOf(log.lines).forEach((e) => sift(log, e));
		countLines(log);
	};
	parent.append(make('header', {}, log.search, log.found), log.lines, log.note);
	read();
	return () => stop.abort();
}

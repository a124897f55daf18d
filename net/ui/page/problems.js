// problems.js - what is wrong, above every view.
'use strict';

const FOLDED = 3; // problems that the overview shows at first
const NAMED = 6; // problems that the title names
/** @type {Words} */
const HEADLINES = { // other kinds are shown by their names
	'host-down': 'is down',
	'too-few-replicas': 'is missing tasks',
	'update-paused': 'failed to update',
	'update-failing': 'is failing to update',
	'update-stuck': 'is stuck in an update',
	'update-rolled-back': 'failed to update, and was rolled back',
	'deployment-rolled-back': 'failed to deploy, and was rolled back',
	'job-failed': 'failed',
	'out-of-memory': 'ran out of memory',
	'data-failed-over': 'failed over',
	'no-leader': 'has no leader',
};
/** @type {Words} */
const NOUNS = { node: 'Host ', service: 'Service ', volume: 'Volume ', certificate: 'Certificate ', address: 'Address ' };
/** @type {Words} */
const VIEW_OF = { node: 'hosts', service: 'services', volume: 'volumes', backup: 'volumes', drill: 'stacks', entry: 'stacks', point: 'stacks', certificate: 'routes' };

/** @type {Problem[]} */
let problems = [];
let unfolded = false;
/** @type {Set<string | undefined>} */
const opened = new Set(); // keys of the problems whose details are shown

/** @param {string | undefined} name */
const serviceNamed = (name) => [...services.values()].find((s) => s.data.Name === name);
/** @param {Problem} p */
const kindText = (p) => p.Kind.replaceAll('-', ' ');
/** @param {Problem} p */
const shownName = (p) => p.ShownName || p.Name;
/** @param {string} type @param {string} name */
const problemOf = (type, name) => problems.find((p) => p.Type === type && p.Name === name);
/** @param {Problem} p */
const consequences = (p) => problems.filter((x) => x !== p && x.CauseKey && x.CauseKey === p.Key);
/** @param {Problem} x */
const isCause = (x) => !x.Follows && !problems.some((p) => p !== x && p.Key && p.Key === x.CauseKey);
// Volumes with the same text share an entry.
/** @param {Problem} p */
const twinsOf = (p) => p.Type !== 'volume' || !p.Cause || p.Effect ? [p] :
	problems.filter((x) => x.Kind === p.Kind && x.Cause === p.Cause && x.Remedy === p.Remedy && !x.Effect && isCause(x));
const causes = () => problems.filter((x) => isCause(x) && twinsOf(x)[0] === x);
/** @param {Problem[]} list */
const alsoText = (list) => list.length > 0 &&
	`also ${list.slice(0, FOLDED).map(shownName).join(', ')}${list.length > FOLDED ? ` and ${list.length - FOLDED} more` : ''}`;

// The managers wait for a second failure before they report a problem. A person
// who watches a deploy should see the first.
/** @param {Problem[]} known */
function failingUpdates(known) {
	/** @type {Map<ServiceRow, Problem>} */
	const found = new Map();
	for (const t of dataOf(tasks)) {
		const s = services.get(t.Service);
		if (s?.moves && t.Current && isBad(t) && !known.some((p) => p.Name === s.data.Name) &&
		    !tasksOfSlot(t).some((o) => o.Made > t.Made && o.Current && o.State === 'running') &&
		    s.data.Update?.State === 'updating')
			found.set(s, { Kind: 'update-failing', Type: 'service', Name: s.data.Name, SinceMs: t.SinceMs, CanRollBack: hasToken,
				Cause: hasToken && `${taskName(t, true)} failed: ${t.Err || taskState(t)}`,
				Remedy: hasToken && `check its log, or roll back: swarm service rollback ${s.data.Name}` });
	}
	return [...found.values()];
}

// The overview, which everybody may see, has no types, causes and remedies. If
// it fails, the manager may still know why: it has no leader.
/** @param {Problem[] | null} list */
async function takeProblems(list) {
	if ((session ? may('problems') : hasToken) && (!list || list.length > 0))
		list = await ask('swarm/problems', AbortSignal.timeout(ASK_MS)).then((a) => a.json(), () => list);
	if (list)
		problems = [...list, ...failingUpdates(list)]
			.map((p) => ({ Type: p.Name && (serviceNamed(p.Name) ? 'service' : 'node'), ...p }));
}

// Commands stand in quotes, or after a colon.
/** @param {string} text */
const withCommands = (text) => text.split(/(?:"|(?<=: |^))(swarm [^";,]+)"?/).map((part, i) => i % 2 ? make('code', {}, part) : part);

// The first problem stands for the others of its kind.
/** @param {Problem[]} list */
const consequenceLine = ([x, ...rest]) => make('p', { className: 'quiet' }, `${shownName(x)}: ${kindText(x)}: ${x.Cause}`,
	...x.Remedy && x.Kind.startsWith('data-') ? ['; ', ...withCommands(x.Remedy)] : [],
	rest.length > 0 && ` (${alsoText(rest)})`);

/** @param {Problem} p */
const problemDetails = (p) => [p.Cause && make('p', {}, p.Cause),
	p.Remedy && make('p', { className: 'quiet' }, 'Fix: ', ...withCommands(p.Remedy)),
	...[...new Set(consequences(p).map((x) => x.Kind))].map((kind) => consequenceLine(consequences(p).filter((x) => x.Kind === kind)))];

// An incident shows its next step or its fix, and the rest on request.
/** @param {Problem} p @param {string} step */
function nextStep(p, step) {
	const isOpened = opened.has(p.Key);
	const toggle = make('button', { type: 'button', className: 'link', ariaExpanded: String(isOpened), onclick() {
		opened.delete(p.Key) || opened.add(p.Key);
		drawView();
	} }, isOpened ? 'Hide details' : 'Details');
	return [make('p', {}, 'Next step: ', ...withCommands(step), ' ', toggle), ...isOpened ? problemDetails(p) : []];
}

// A headline is not repeated for the next problem.
/** @param {Problem} p @param {number} i @param {Problem[]} list */
function problemItem(p, i, list) {
	const since = p.SinceMs || Date.parse(p.Since ?? ''), type = p.Type ?? '', view = VIEW_OF[type];
	const name = view ? link(view, ['backup', 'certificate', 'point'].includes(type) ? '' : p.Name, shownName(p)) : p.Name;
	const s = p.CanRollBack && serviceNamed(p.Name);
	const volume = p.PromotableVolume, also = alsoText(twinsOf(p).slice(1));
	const hasLoss = [p, ...consequences(p)].some((x) => x.Acknowledgeable);
	return make('li', {},
		p.Effect && p.Effect !== list[i - 1]?.Effect ? make('b', { className: 'effect' }, p.Effect) : null,
		make('div', {}, make('b', { className: p.Recovered ? 'warn' : 'bad' }, NOUNS[type], name,
			!name ? kindText(p) : HEADLINES[p.Kind] ? ` ${HEADLINES[p.Kind]}` : `: ${kindText(p)}`),
		also && remark(also), since > 0 && remark(`began ${ago(since)}`)),
		make('div', {}, ...p.NextStep || p.Remedy && p.Effect && consequences(p).length > 1 ? nextStep(p, p.NextStep || p.Remedy || '') : problemDetails(p)),
		buttons(s && actionButton(ACTIONS.rollBack, s.data), volume && actionButton(ACTIONS.promote, { Name: volume }),
			p.CanKeep && actionButton(type === 'service' ? ACTIONS.keep : ACTIONS.keepStack, { Name: p.Name ?? '' }),
			hasLoss && actionButton(ACTIONS.acknowledge, { Name: p.Name ?? '', Key: p.Key })));
}

function drawVerdict() {
	const busy = [...services.values()].filter((s) => s.moves || ['down', 'degraded'].includes(s.state));
	const said = busy.slice(0, FOLDED).map((s) => s.moves ?
		`${s.data.Name}: ${s.more.textContent.split(' · ')[0].toLowerCase()}` : `${s.data.Name}: ${s.state}, ${s.count.textContent} running`);
	const found = failedChecks();
	if (found > 0)
		said.unshift(`The checks found ${count(found, 'problem')}; see the overview`);
	$('verdict').hidden = problems.length > 0 || trouble || nodes.size === 0;
	flag($('verdict'), 'busy', said.length > 0);
	say($('verdict'), said.length === 0 ? '✓ No problems' :
		said.join(' · ') + (busy.length > FOLDED ? ` · ${busy.length - FOLDED} more` : ''));
}

// A view shows its own problems, those of the cluster and dead hosts in full, and names the others.
/** @param {{ view: string, name: string }} here */
function drawProblems(here) {
	/** @param {Problem} p */
	const isOwn = (p) => !here.view || p.Type === 'cluster' || p.Kind === 'host-down' || VIEW_OF[p.Type ?? ''] === here.view && (!here.name || p.Name === here.name) ||
		here.view === 'stacks' && here.name && (VIEW_OF[p.Type ?? ''] === 'volumes' ?
			rowsOf(VOLUMES).some((v) => v.Name === p.Name && isOfStack(v, here.name)) : serviceNamed(p.Name)?.data.Stack === here.name);
	const all = causes();
	const first = all.filter((p) => [...twinsOf(p), ...consequences(p)].some(isOwn)).slice(0, FOLDED);
	const names = [...new Set(all.map((p) => shownName(p) || kindText(p)))];
	$('wrong').hidden = problems.length === 0;
	flag($('wrong'), 'recovered', all.every((p) => p.Recovered));
	say($('wrong-title'), problems.length === 0 ? '' : `${count(all.length, 'problem')}: ${names.slice(0, NAMED).join(', ')}${names.length > NAMED ? ` and ${names.length - NAMED} more` : ''}`);
	patch($('problems'), (unfolded ? all : first).map(problemItem));
	$('unfold').hidden = first.length === all.length;
	say($('unfold'), unfolded ? 'Show fewer' : `Show ${all.length - first.length} more`);
	for (const s of services.values())
		flag(s.row, 'bad', problemOf('service', s.data.Name));
	drawVerdict();
}

$('unfold').addEventListener('click', () => {
	unfolded = !unfolded;
	drawView();
});

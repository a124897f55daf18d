// applications.js - the overview's row for each stack. The leader computes the
// rows (core/protect/applications.c), which "swarm status" prints too.
'use strict';

/** @type {Words} */
const STATE_TONES = { running: 'good', down: 'bad', stopped: 'quiet', idle: 'quiet', finished: 'quiet', unknown: 'quiet' };
/** @param {string} state */
const stateWord = (state) => toned(STATE_TONES[state] || 'warn', state);

// Missing on the public page.
/** @type {Applications | undefined} */
let applications;
let applicationsDue = 0, applicationsIndex = 0;

// Ages and problems change without the index. poll() reports a lost connection.
async function readApplications() {
	if (!may('applications') || index === applicationsIndex && Date.now() < applicationsDue)
		return;
	applicationsIndex = index;
	applicationsDue = Date.now() + LIST_MS;
	applications = await ask('swarm/applications', AbortSignal.timeout(ASK_MS))
		.then((a) => a.json()).catch((e) => failure(e).status === 404 ? undefined : applications);
}

// Returns whether a row stands for this stack's services, routes and volumes.
/** @param {string | undefined} stack */
const hasRow = (stack) => Boolean(applications?.Applications?.some((x) => x.Name === stack));

/** @param {Application} x */
function applicationProblem(x) {
	const p = problems.find((o) => o.Key === x.ProblemKey);
	return x.Problem && toned(p?.Acknowledgeable || x.State === 'running' ? 'warn' : 'bad', x.Problem.replaceAll('-', ' '));
}

/** @param {Copies} c */
const copyAge = (c) => c.Age && toned(c.Volumes === 0 && 'quiet', c.Volumes === 0 ? c.Age : c.Age.replace(/^\w+/, '$& old'));

/** @type {Columns<Application>} */
const APPLICATION_COLUMNS = {
	Application: (x) => link('stacks', x.Name),
	State: (x) => Object.assign(stateWord(x.State), { title: x.Health }),
	URL: (x) => lines((x.URLs ?? []).map(siteLink)),
	Version: (x) => x.Version,
	Host: (x) => x.Hosts && make('span', {}, ...x.Hosts.flatMap((name, i) => [i > 0 && ', ', link('hosts', name)])),
	Standby: (x) => copyAge(x.Standby),
	Backup: (x) => copyAge(x.Backup),
	Problem: applicationProblem,
};

// The lists below the rows keep only the objects that are in no stack, and the
// services whose update is in progress.
function drawOverview() {
	const rows = applications?.Applications ?? [], advice = applications?.Advice;
	for (const s of services.values())
		s.row.hidden = hasRow(s.data.Stack) && !s.moves;
	flag($('overview'), 'compact', rows.length > 0 && [...services.values()].every((s) => s.row.hidden));
	$('applications').hidden = rows.length === 0;
	patch($('applications'), [table(rows, APPLICATION_COLUMNS), advice && make('p', { className: 'quiet' }, ...withCommands(advice))].filter(Boolean));
	patch($('summaries'), [routeSummary((r) => !hasRow(serviceNamed(r.Service)?.data.Stack)),
		volumeSummary((v) => !rows.some((x) => isOfStack(v, x.Name)))]);
}

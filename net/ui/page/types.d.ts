// types.d.ts - the types that the scripts' comments name. Only tsc reads this.

type Falsy = false | 0 | '' | null | undefined;
type Child = Node | string | false | null | undefined;
type Words = Record<string, string>;
type Tags = HTMLElementTagNameMap;

// The elements of index.html by ID.
interface Elements {
	[id: string]: HTMLElement;
	action: HTMLDialogElement;
	again: HTMLButtonElement;
	confirm: HTMLButtonElement;
	find: HTMLInputElement;
	replicas: HTMLInputElement;
}

// filter(Boolean) leaves no false value.
interface Array<T> {
	filter(predicate: BooleanConstructor): Exclude<T, Falsy>[];
}

// ---- answers of the daemon; most are from core/api/overview.c -----------

interface Named { Name: string }

interface Host extends Named {
	ID: string; Role: string; Availability: string; State: string;
	NanoCPUs: number; MemoryBytes: number;
	Message?: string; Addr?: string; Version?: string; Labels?: Words;
	Leader?: boolean; Reachability?: string;
	Usage?: { AgeMs: number; CPUPermille: number; MemoryBytes: number; Disk?: Disk; Volumes?: Disk };
}

interface Disk { Percent: number; FreeBytes: number }

// From net/cli/ui/session.c.
interface Session { Cluster: string; May: string[]; User: { Name: string; Role: string; Stacks: string[] } }

interface Port { Published: number; Target: number; Protocol: string; Mode: string; HostIP?: string }

interface Service extends Named {
	ID: string; Mode: string; Replicas: number; Ports: Port[];
	Stack?: string; Image?: string; Digest?: string; Update?: { State: string }; Stopped?: boolean; SharesWrites?: boolean;
}

interface Amounts { MemoryBytes?: number; NanoCPUs?: number; Pids?: number }
interface ContainerSpec {
	Env?: string[]; Mounts?: { Type: string; Source?: string; Target: string; ReadOnly?: boolean }[];
	Secrets?: { File?: Named }[]; Configs?: { File?: Named }[];
}
interface Inspected { Spec: { Labels?: Words; TaskTemplate: { ContainerSpec: ContainerSpec; Resources?: { Limits?: Amounts; Reservations?: Amounts } } } }

interface Task {
	ID: string; State: string; Wanted: boolean; Current: boolean; Made: number; SinceMs: number;
	Service?: string; Name?: string; Slot?: number; Node?: string; Image?: string; Digest?: string;
	Health?: string; Message?: string; Err?: string; Container?: string; ExitCode?: number;
}

interface Problem {
	Kind: string; Type?: string; Name?: string; ShownName?: string; Since?: string; SinceMs?: number;
	Cause?: string | false; Remedy?: string | false;
	Key?: string; CauseKey?: string; Effect?: string; Follows?: boolean;
	NextStep?: string; Recovered?: boolean; Acknowledgeable?: boolean;
	PromotableVolume?: string; CanRollBack?: boolean; CanKeep?: boolean;
}

// From core/protect/applications.c.
interface Copies { Volumes: number; Age: string }
interface Application extends Named {
	State: string; Health: string; Version: string; Problem: string; ProblemKey: string;
	URLs?: string[]; Hosts?: string[]; Standby: Copies; Backup: Copies;
}
interface Applications { Applications?: Application[]; Advice?: string }

interface Overview {
	Index: number; Nodes: Host[]; Services: Service[]; Tasks: Task[];
	All?: string[]; States?: Words; Problems?: Problem[];
}

interface Finding {
	Level: string; Check: string; Text: string; Advice?: string; Key?: string;
	Progress?: { Done: number; Of: number };
	Summary?: { Examined: number; Problems: number; Lacking?: number };
}

interface ClusterEvent { Type: string; Action: string; time: number; Actor: { Attributes?: Words } }

interface Usage { MilliCPUs: (number | null)[]; MemoryBytes: (number | null)[]; Missing: string[] }

// ---- the state of the console -------------------------------------------

interface Card<Data = Named> {
	data: Data; boxes: number; head: HTMLButtonElement;
	card: HTMLElement; name: HTMLElement; role: HTMLElement; about: HTMLElement;
	meters: HTMLElement; list: HTMLElement; none: HTMLElement;
}

interface ServiceRow {
	data: Service; hue: number; running: number; wanted: number; current: number; done: number;
	state: string; moves?: boolean;
	row: HTMLElement; mark: HTMLElement; name: HTMLElement; count: HTMLElement; more: HTMLElement; bar: HTMLProgressElement;
}

interface TaskBox { data: Task; box: HTMLElement; card?: Card | null }

interface Listing { due: number; rows?: unknown[]; error?: string; stop?: AbortController }

type Columns<T> = Record<string, (item: T) => Child>;
interface Version extends Named { To: string; hasFailed?: boolean } // an entry or a restore point of a stack

interface Action {
	verb: string; line: string; effect: string;
	title?: string; number?: number; interrupts?: boolean; onlyReads?: boolean;
	keeps?: boolean; columns?: Columns<Words>;
}
type ActionOn<T> = (object: T, typed?: number) => Action;

interface View {
	title: string; isPublic?: boolean; needs?: string;
	all?(name: string): (Node | false)[];
	one?(name: string): (Node | false)[];
	key?(name: string): string | undefined;
	follow?(key: string): () => void;
}

type LogLine = HTMLElement & { time: string };

interface Log {
	path: string; named: boolean; tail: number; timer?: number;
	fresh: [line: string, stream: number][];
	lines: HTMLElement; found: HTMLElement; note: HTMLElement; search: HTMLInputElement;
}

// ---- the terminal -------------------------------------------------------

interface Pen { fore?: string; back?: string; bold?: boolean; line?: boolean; turned?: boolean }
type Cell = [character: string, pen: Pen];
interface Line { cells: Cell[]; e: HTMLElement }
interface KeptScreen { nodes: Element[]; lines: Line[]; x: number; y: number; rows: number }

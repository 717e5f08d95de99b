/** The judgment that comes with each snapshot of a live cluster. The page shows it, and does not judge by itself. */

export interface LiveReport {
  readonly headline: LiveHeadline;
  /** As in `sextet status --json`. The page uses `unknown` while it has no connection to `sextet lab`. */
  readonly state: 'ok' | 'degraded' | 'down' | 'unknown';
  readonly problems: readonly string[];
  /** As in `sextet doctor`. */
  readonly findings: readonly LiveFinding[];
  /** Present only for a cluster of `sextet up` on this machine. */
  readonly deployment?: LiveDeployment;
}

export interface LiveDeployment {
  readonly canPause: boolean;
  /** False if the nodes are not sextet's. */
  readonly supportsNetworkFaults: boolean;
  /** The faults in force that neither a link nor a process shows, in the words of `sextet fault`. */
  readonly otherFaults: readonly string[];
}

export interface LiveHeadline {
  readonly text: string;
  readonly detail: string;
  /** The names of the nodes to highlight. */
  readonly focus: readonly string[];
}

export interface LiveFinding {
  /** The servers and their problem. */
  readonly text: string;
  readonly remedy: string;
}

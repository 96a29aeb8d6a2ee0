/**
 * Inspects a running mesh without joining it.
 *
 * @module lockmesh/observer
 */

export { createObserver } from './create-observer.ts';
export { observePeer } from './observe-peer.ts';
export {
  type DiscoverObserverOptions,
  type JobsOptions,
  type LocksOptions,
  type MeshView,
  type Observer,
  ObserverError,
  type ObserverErrorCode,
  type ObserverErrorDetails,
  type ObserverOptions,
  type PeerView,
  type ReportOptions,
} from './observer.ts';
export type {
  ClockReport,
  DepartureReport,
  EventReport,
  FaultCode,
  FaultFacts,
  HolderReport,
  JobReport,
  JobsReport,
  LinkReport,
  LockoutReport,
  LockReport,
  LocksReport,
  MeshReport,
  MeshSettings,
  PeerCounts,
  PeerEntry,
  PeerReport,
  PeerVersions,
  PlannedJob,
  ProbeReport,
  RecentRun,
  RefusalReport,
  StallReport,
  StealReport,
  WaiterReport,
} from './report.ts';

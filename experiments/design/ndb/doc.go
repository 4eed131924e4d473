// Package ndb is the MySQL NDB Cluster design of engine/ndb: data nodes d1, d2, ...,
// SQL nodes db, sql2, ..., and management nodes mgm1, mgm2, ....
//
// Settings also have MySQL's names and units, such as DataMemory=20G. A run prints the commits that
// each system restart lost, and a study has them in the column "lost at power cut". The wait event
// Net:DataNode includes row locks; JSON and CSV call it Net:PageServer.
//
// This package is not supported API and may change in any release.
//
// # Checks of the storage protocol
//
//   - partition: Nodes serve only with leases, and continue only under the survival rules.
//     Only the appointed boot of an arbitrator decides, for one half.
//   - epochs: Epochs never overlap. A global checkpoint follows the sync of its commits, the
//     redo log keeps what restores it, and a system restart keeps whole epochs.
//   - atomic, replicas, failover: A commit reaches every replica before it is acknowledged.
//     At each membership change, all replicas equal a replay of whole transactions.
package ndb

// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Simulation.Disks;
using Raft.Storage.Disk;

namespace Raft.Simulation.Members;

/// <summary>The member components that a mutation can replace. Each mutation breaks one rule.</summary>
internal class Components
{
    /// <summary>The production components.</summary>
    public static Components Standard { get; } = new();

    public virtual ConsensusRules Rules => ConsensusRules.Standard;

    public virtual RunSettings Settings(RunSettings drawn) => drawn;

    public virtual MemberSoftware CreateSoftware() => new();

    public virtual IDisk Disk(IDisk disk) => disk;

    public virtual RecoveredLog Recovered(RecoveredLog log) => log;

    public virtual IWriteAheadLog Log(SimulatedLog log) => log;

    public virtual ISpareLog? SpareLog(SimulatedLog log) => log;

    public virtual IStateStore Store(SimulatedStore store) => store;

    public virtual NodeOptions Options(NodeOptions options) => options;

    public virtual SpaceReport Space(SpaceReport report) => report;

    public virtual IForwarder Forwarder(SimulatedMember member) => member.Ports;

    /// <summary>Returns the revision for the header of a complete list.</summary>
    public virtual long ListRevision(RangeList list, long lastViewRevision) => list.HeaderRevision;
}

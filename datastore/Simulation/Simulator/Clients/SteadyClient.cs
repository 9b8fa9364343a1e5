// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Simulation.Faults;
using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Clients;

/// <summary>
/// A client that stays with one member. It writes, reads linearizably and renews a lease in three independent loops. Like most real
/// clients, it waits for each response, so one request that hangs stops its loop.
/// </summary>
internal sealed class SteadyClient(ClusterUnderTest cluster, SimulatedMember member, SeededRandom random)
{
    private readonly long[] _servedAt = new long[3];
    private int _writes;

    /// <summary>The time since the last success of the loop that has waited longest.</summary>
    public long WaitMilliseconds => cluster.Scheduler.Now - _servedAt.Min();

    /// <summary>The time since the last successful read.</summary>
    public long ReadWaitMilliseconds => cluster.Scheduler.Now - _servedAt[1];

    public void Begin()
    {
        Array.Fill(_servedAt, cluster.Scheduler.Now);
        Repeat(0, WriteAsync);
        Repeat(1, static node => node.ReadBarrierAsync());
        Repeat(2, static node => node.RenewLeaseAsync(new LeaseKeepAliveRequest { ID = 1 }, renewer: new()));
    }

    private void Repeat<T>(int loop, Func<Node.Node, Task<T>> send) => member.After(random.Between(1, 300), () =>
    {
        var knownBefore = cluster.Checker.KnownRevision;
        cluster.Scheduler.OnCompleted(send(member.Node!), sent =>
        {
            if (sent.IsCompletedSuccessfully)
                _servedAt[loop] = cluster.Scheduler.Now;
            else
                cluster.Trace.Note(member.Id, $"client of member {member.Id}: {sent.Exception!.InnerException!.Message}");
            if (sent is { IsCompletedSuccessfully: true, Result: CommandResult { Response: PutResponse put } })
                cluster.Checker.CheckResponse("a write", knownBefore, put.Header.Revision, member.Id);
            if (member.IsUp)
                Repeat(loop, send);
        });
    });

    private Task<CommandResult> WriteAsync(Node.Node node)
    {
        var value = $"{member.Id}.{++_writes}".PadRight(_writes % 3 == 0 ? Sicknesses.LargeBytes : 0);
        return node.ProposeAsync(
            new Command { Put = new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8(value) } });
    }
}

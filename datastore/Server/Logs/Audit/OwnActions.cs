// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Logs.Audit;

/// <summary>Performs the administration that a member decides by itself, and records it in the audit log.</summary>
internal sealed class OwnActions(Node.Node node, AuditLog audit)
{
    public Task<CommandResult> CompactAsync(long revision)
    {
        var request = new CompactionRequest { Revision = revision };
        return ProposeAsync("Compact", request, new() { Compact = request, Identity = new() { User = AuthState.Root } });
    }

    public Task RaiseRevisionAsync(long revision)
    {
        var request = new RaiseRevisionRequest { Revision = revision };
        return ProposeAsync("RaiseRevision", request, new() { RaiseRevision = request, Identity = new() { User = AuthState.Root } });
    }

    public Task RaiseAlarmAsync(AlarmType alarm, ulong member)
    {
        var request = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = member, Alarm = alarm };
        return ProposeAsync("Alarm", request, new() { Alarm = request });
    }

    public async Task RaiseClusterVersionAsync(CancellationToken stop)
    {
        var (earlier, wasMigrating) = (node.ClusterVersion, node.IsMigrating);
        var version = await node.RaiseClusterVersionAsync(stop).WaitAsync(stop);
        if (version > earlier || (wasMigrating && !node.IsMigrating))
        {
            var response = new RaiseClusterVersionResponse { Version = version };
            audit.Add(new(AuditClass.Administration, "Member/RaiseClusterVersion") { Response = response });
        }
    }

    public async Task DefragmentAsync(Task rewrite)
    {
        await rewrite;
        audit.AddEvent("Defragment");
    }

    private async Task<CommandResult> ProposeAsync(string name, IMessage request, Command command)
    {
        var entry = new AuditEntry(AuditClass.Administration, $"Member/{name}", AuditResult.Unknown) { Request = request };
        try
        {
            var result = await node.ProposeAsync(command);
            entry = entry with { Result = result.Error is null ? AuditResult.Ok : AuditResult.Failed };
            return result;
        }
        catch (RequestRejectedException rejection) when (rejection.IsDefiniteError)
        {
            entry = entry with { Result = AuditResult.Failed };
            throw;
        }
        finally
        {
            audit.Add(entry);
        }
    }
}

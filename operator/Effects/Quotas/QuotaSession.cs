// SPDX-License-Identifier: Apache-2.0

using System.Text.Unicode;
using Google.Protobuf;
using Grpc.Core;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning.Quotas;
using Raft.Protocol.V1;

namespace Raft.Operator.Effects.Quotas;

/// <summary>Reads and changes the quotas of a cluster.</summary>
internal sealed class QuotaSession(MemberClient member, CancellationToken stop)
{
    private const string Owner = "raft-operator";

    /// <summary>A new quota counts its keys, which takes a few seconds for ten million.</summary>
    private CallOptions Options => new(deadline: DateTime.UtcNow.AddSeconds(30), cancellationToken: stop);

    /// <summary>Applies a plan, and returns the resulting quotas by prefix.</summary>
    /// <exception cref="StepRejectedException">A request has failed.</exception>
    public async Task<Dictionary<string, ObservedQuota>> ApplyAsync(QuotaPlan plan)
    {
        try
        {
            var observed = await ReadAsync().ConfigureAwait(false);
            var changes = plan.GetChanges(observed).ToList();
            foreach (var limits in changes)
                await member.Tenants.SetQuotaAsync(new() { Quota = ToMessage(limits) }, Options).ConfigureAwait(false);
            return changes is [] ? observed : await ReadAsync().ConfigureAwait(false);
        }
        catch (RpcException error) when (!stop.IsCancellationRequested)
        {
            throw new StepRejectedException($"a request for quotas failed: {CallFailure.Describe(error)}");
        }
    }

    private static Quota ToMessage(QuotaLimits limits)
    {
        var quota = new Quota { Prefix = ByteString.CopyFromUtf8(limits.Prefix), WriteRate = limits.WriteRate ?? 0, Owner = Owner };
        if (limits.Bytes is { } bytes)
            quota.Bytes = bytes;
        if (limits.Keys is { } keys)
            quota.Keys = keys;
        return quota;
    }

    private async Task<Dictionary<string, ObservedQuota>> ReadAsync() => (
        from status in (await member.Tenants.ListQuotasAsync(new(), Options).ConfigureAwait(false)).Quotas
        let quota = status.Quota
        where Utf8.IsValid(quota.Prefix.Span)
        let limits = new QuotaLimits(
            quota.Prefix.ToStringUtf8(), quota.HasBytes ? quota.Bytes : null, quota.HasKeys ? quota.Keys : null,
            quota.WriteRate > 0 ? quota.WriteRate : null)
        select new ObservedQuota(limits, quota.Owner == Owner, status.Bytes, status.Keys)).ToDictionary(one => one.Limits.Prefix);
}

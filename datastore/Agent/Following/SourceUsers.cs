// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Raft.Agent.Members;
using Raft.Client;
using Raft.Client.Reading;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Following;

/// <summary>Identifies the state of a cluster's users and roles.</summary>
/// <param name="Revision">Rises with each change. Null if the cluster does not reveal it.</param>
internal readonly record struct UsersVersion(ulong? Revision, bool IsEnabled)
{
    /// <summary>The form in the agent's report.</summary>
    public ulong Encoded => (2 * (Revision ?? 0)) + (IsEnabled ? 1UL : 0);

    public static UsersVersion Decode(ulong encoded) => new(encoded / 2 > 0 ? encoded / 2 : null, IsEnabled: encoded % 2 == 1);
}

/// <summary>Finds out whether the source's users have changed, and whether it protects its keys. Thread-safe.</summary>
internal sealed class SourceUsers(SourceCluster source)
{
    private const string RevisionMetric = "etcd_debugging_auth_revision ";

    /// <summary>Call this after a linearizable read, which selects a current member.</summary>
    /// <param name="known">An earlier result.</param>
    public async Task<UsersVersion> ReadVersionAsync(UsersVersion known, CancellationToken stop)
    {
        try
        {
            var status = await source.CallAsync((member, options) => new Auth.AuthClient(member).AuthStatusAsync(new(), options), stop);
            return new(status.AuthRevision, status.Enabled);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            // etcd 3.4 raises the revision when authentication is disabled, but not when it is enabled.
            var revision = await ReadRevisionMetricAsync(stop);
            return revision is null && known.Revision is not null
                ? throw new RpcException(new(StatusCode.Unavailable, "etcd no longer serves /metrics on its client port"))
                : new(revision, (revision is not null && known == new UsersVersion(revision, true)) || await ProbeAsync(stop));
        }
    }

    /// <summary>Whether authentication is enabled, as of a linearizable read. It adds nothing to the source's log.</summary>
    public async Task<bool> IsEnabledAsync(CancellationToken stop) =>
        source.IsEtcd ? await ProbeAsync(stop) : (await ReadVersionAsync(known: default, stop)).IsEnabled;

    /// <summary>etcd ignores tokens while authentication is off. A failed login would trigger its alerts on failed calls.</summary>
    private Task<bool> ProbeAsync(CancellationToken stop) => source.Anonymous.RaceAsync(async member =>
    {
        try
        {
            await KeyInterval.All.ReadHeaderAsync(member, SourceCluster.Options(stop).WithHeaders(new() { { "token", "none" } }));
            return false;
        }
        catch (RpcException error) when (error.IsDenied())
        {
            // Early releases of 3.4 check a token in any case.
            return await LoginProbe.AcceptsLoginsAsync(member, SourceCluster.Options(stop));
        }
    });

    /// <summary>Returns null if the member does not have the metric, or does not serve it.</summary>
    private async Task<ulong?> ReadRevisionMetricAsync(CancellationToken stop)
    {
        using var http = source.Members.CurrentMember.OpenHttp();
        (http.Timeout, http.MaxResponseContentBufferSize) = (SourceCluster.CallTimeout, 16 << 20);
        try
        {
            var lines = (await http.GetStringAsync(new Uri("/metrics", UriKind.Relative), stop)).Split('\n');
            var line = Array.Find(lines, static line => line.StartsWith(RevisionMetric, StringComparison.Ordinal));
            return double.TryParse(line?[RevisionMetric.Length..], CultureInfo.InvariantCulture, out var value) && value >= 1
                ? (ulong)value
                : null;
        }
        catch (Exception error) when (error is HttpRequestException or TaskCanceledException && !stop.IsCancellationRequested)
        {
            return null;
        }
    }
}

// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using k8s.Models;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Raises the revision of a cluster to which a tenant will move.</summary>
internal static class RaiseCommand
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private static readonly Option<string> Above = new("--above")
    {
        Description = "The RaftCluster in this namespace that the tenant leaves, or the revision of any other source.",
        Required = true,
    };

    private static readonly Option<bool> Discard = new(RevisionRaise.DiscardFlag) { Description = RevisionRaise.DiscardDescription };

    public static Command Create() => new Command("raise-revision", RevisionRaise.Description)
    {
        Flags.Cluster, Above, Discard, Flags.DryRun, Flags.Yes, Flags.Output,
    }.Running(RunAsync);

    private static async Task RunAsync(Invocation call)
    {
        var source = call.Get(Above)!;
        var revision = RevisionRaise.ParseRevision(source);
        var target = await call.GetClusterAsync();
        if (source == target.Name())
            throw new PluginException("--above names the cluster itself; name the cluster that the tenant leaves");

        // The members know of a mirror or an import only after its first write.
        if (target.Status?.Mirroring == true)
            throw new PluginException($"{target.Name()} is the target of a mirror, which raises the revision itself at its cutover");
        if (IsStandby(target))
            throw new PluginException($"{target.Name()} is a standby, which must keep the revisions of its source; promote it first");

        var above = revision ?? await ReadRevisionAsync(call, await call.GetClusterAsync(source));
        using var tunnel = await MemberTunnel.OpenAsync(call, target);
        var raise = await RevisionRaise.PlanAsync(tunnel.Client.Invoker, above, await PrepareCallAsync(call, tunnel));
        var isDryRun = call.Get(Flags.DryRun);
        if (!isDryRun)
        {
            if (raise.DiscardsHistory && call.Get(Discard))
                await call.ConfirmAsync(raise.Cost);
            await raise.ExecuteAsync(tunnel.Client.Invoker, call.Get(Discard), await PrepareCallAsync(call, tunnel));
        }

        call.TryPrint(JsonNode.Parse(JsonFormatter.Default.Format(raise.ToMessage(isDryRun)))!);
        call.Say(raise.Describe(isDryRun));
    }

    private static async Task<CallOptions> PrepareCallAsync(Invocation call, MemberTunnel tunnel) =>
        (await tunnel.AuthenticateAsync(call.Stop)).WithDeadline(DateTime.UtcNow + Timeout);

    private static async Task<long> ReadRevisionAsync(Invocation call, RaftCluster source)
    {
        using var tunnel = await MemberTunnel.OpenAsync(call, source);
        var status = await RevisionRaise.ReadSourceAsync(tunnel.Client.Invoker, await PrepareCallAsync(call, tunnel));
        return status.Header.Revision;
    }

    /// <summary>Until its import has finished, only the spec shows that a cluster is a standby.</summary>
    private static bool IsStandby(RaftCluster cluster) =>
        cluster.Status?.Standby.IsStandby() == true || (cluster.Spec.Bootstrap?.Follow is not null && cluster.Status?.Bootstrapped != true);
}

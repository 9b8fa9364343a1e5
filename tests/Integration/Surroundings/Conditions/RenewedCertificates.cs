// SPDX-License-Identifier: Apache-2.0

using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>
/// The members get a new certificate. Their old one and that of a client are then revoked. A member restarts, so that it must connect with
/// the new one.
/// </summary>
internal sealed class RenewedCertificates : Condition
{
    private const string Revoked = "revoked";

    /// <summary>The time that an administrator leaves between two steps.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    public override string Name => "certificates";

    public override Task PrepareAsync(TrialScene scene)
    {
        var list = scene.Certificates.RevocationList;
        scene.Certificates.IssueForClient(Revoked);
        scene.Certificates.Revoke();
        scene.Cluster.Program = scene.Cluster.Program.With($"--client-crl-file={list}", $"--peer-crl-file={list}");
        return Task.CompletedTask;
    }

    public override async Task HappenAsync(TrialScene scene)
    {
        var replaced = scene.Certificates.Load(Certificates.Member);
        scene.Certificates.IssueForMembers();
        await Task.Delay(Step);
        scene.Certificates.Revoke(replaced, scene.Certificates.Load(Revoked));
        await Task.Delay(Step);

        new Intruder(scene, "revoked-certificate", Application.User, Revoked).Start();
        await scene.Neighbour.Process!.TerminateAsync();
        scene.Restart(scene.Neighbour);
        await scene.Cluster.WaitUntilReadyAsync(scene.Neighbour);
    }
}

// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>The steps of a <see cref="SecretSwitch"/>. Members normally get the new Secrets from a rolling update.</summary>
internal static class SecretSwitchRule
{
    public static Step? Accept(ClusterView view) =>
        view.Secrets.IsAccepted ? new Step.Wait("switching to the Secrets in spec.tls", RequeueIntervals.Short) : null;

    /// <summary>Restarts all such members without waiting, because a restarted one can join none of the others.</summary>
    public static Step? ReplaceExpiredPod(ClusterView view) =>
        view.Secrets.ExpiredMembers.FirstOrDefault(slot => !slot.Pod!.Terminating && !RestartGuard.WouldLoseData(view, slot)) is { } member
        && view.HasCurrentTemplate
            ? new Step.DeletePod($"the certificates of {member.Name} have expired and were replaced", member.Name, member.Pod!.Uid)
            : null;

    public static Step? Wait(ClusterView view) =>
        view.Secrets.MissingSecret is { } missing ? CertificateRule.WaitFor(missing)
        : view.Secrets.Refusal is { } refusal ? new Step.Wait(refusal, RequeueIntervals.Medium)
        : null;
}

// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning;

/// <summary>Which template the StatefulSet gets.</summary>
internal enum ReleaseState
{
    /// <summary>That of the spec, for all pods.</summary>
    Released,

    /// <summary>That of the spec, until one pod has it.</summary>
    Canary,

    /// <summary>That of the spec, although it should wait, because a failing image prevents a quorum.</summary>
    CorrectedImage,

    /// <summary>The settings of the spec with the held image. They may be the remedy for a pod that cannot start.</summary>
    SettingsOnly,

    Held,
}

/// <summary>Decides which pod template the StatefulSet gets, and therefore every pod that starts for any reason.</summary>
/// <remarks>
/// While the spec's template must wait, the StatefulSet keeps the <i>held</i> template. The status has a copy, which outlives the
/// StatefulSet. A canary needs the new template for one pod, so the StatefulSet has it only until that pod exists.
/// </remarks>
internal sealed class TemplateRelease
{
    private readonly ClusterFacts _facts;
    private readonly UpgradeView _upgrade;
    private readonly ClusterGrowth _growth;
    private readonly Operations _ongoing;
    private readonly V1PodTemplateSpec _desired;
    private readonly V1PodTemplateSpec? _existing;
    private readonly V1PodTemplateSpec? _recorded;
    private readonly V1PodTemplateSpec _held;

    public TemplateRelease(ClusterFacts facts, UpgradeView upgrade, ClusterGrowth growth, Operations ongoing)
    {
        (_facts, _upgrade, _growth, _ongoing) = (facts, upgrade, growth, ongoing);
        _desired = facts.TemplateWith(upgrade.Image);
        _existing = facts.Observation.StatefulSet?.Spec?.Template;
        _recorded = ReadRecord();
        _held = PodTemplateBuilder.WithSecretsOf(FindHeld(), facts.Desired.Cluster);
        State = FindState();
        Template = State switch
        {
            ReleaseState.Released or ReleaseState.Canary => _desired,
            ReleaseState.CorrectedImage => facts.TemplateWith(CorrectedImage),
            ReleaseState.SettingsOnly => facts.TemplateWith(ImageOf(_held)),
            _ => _held,
        };
        Record = CreateRecord(State == ReleaseState.Canary ? _held : Template);
    }

    public ReleaseState State { get; }

    /// <summary>Why no further pod gets the template of the spec now, as a clause, or null.</summary>
    public string? Obstacle => State is ReleaseState.Released or ReleaseState.Canary ? null
        : (_ongoing.HasFlag(Operations.Verification) ? Precedence.FindObstacle(DueChange.Canary, _ongoing) : null)
            ?? Precedence.FindObstacle(DueChange.Template, _ongoing);

    public V1PodTemplateSpec Template { get; }

    /// <inheritdoc cref="RaftClusterStatus.HeldTemplate"/>
    public string? Record { get; }

    private bool IsGuarded => (_ongoing & Precedence.Guards) != Operations.None;

    private string CorrectedImage => _upgrade.Record is { State: UpgradeStates.BackingUp } upgrade ? upgrade.To : _upgrade.Image;

    /// <summary>Whether a pod has neither the released template nor, as a canary, the new one.</summary>
    public bool IsOutdated(MemberSlot slot) => slot.Pod is not null && !Has(slot, Template) && !HasUnverifiedImage(slot);

    /// <summary>Whether a pod that works may restart with the released template.</summary>
    public bool MayRestart(MemberSlot slot) => IsOutdated(slot) && Precedence.Allows(DueChange.Restart, _ongoing)
        && (!IsGuarded || State == ReleaseState.Canary || IsFormerCanary(slot));

    /// <summary>Whether a pod that is stuck may restart. Of the members that wait for an image, only failing ones take it early.</summary>
    public bool MayRepair(MemberSlot slot) => MayRestart(slot) || (IsOutdated(slot)
        && (slot.Pod!.HasFailingImage || ImageOf(Template) == _upgrade.CurrentImage || ImageOf(Template) == slot.Pod.Image));

    private static bool Has(MemberSlot slot, V1PodTemplateSpec template) => slot.Pod?.TemplateHash == TemplateHash.Of(template);

    private static bool AreSame(V1PodTemplateSpec? one, V1PodTemplateSpec? other) => TemplateHash.Of(one) == TemplateHash.Of(other);

    private static string? ImageOf(V1PodTemplateSpec? template) => PodTemplateBuilder.FindServer(template)?.Image;

    private ReleaseState FindState() =>
        Precedence.Allows(DueChange.Template, _ongoing) ? ReleaseState.Released
        : AdmitsCanary() ? ReleaseState.Canary
        : NeedsCorrectedImage() ? ReleaseState.CorrectedImage
        : NeedsSettings() ? ReleaseState.SettingsOnly
        : ReleaseState.Held;

    private bool NeedsSettings() => Precedence.Allows(DueChange.Settings, _ongoing) && !_facts.Slots.Any(HasUnverifiedImage)
        && _facts.Slots.Any(slot => slot.Ordinal < _growth.Replicas && slot.IsStuckAt(_facts.Now) && !IsFormerCanary(slot));

    /// <summary>Ready pods prove a quorum even if the operator cannot reach them.</summary>
    private bool NeedsCorrectedImage() =>
        !_facts.HasQuorum && _facts.Slots.Count(slot => slot.Pod?.Ready == true) < Quorum.Size(_facts.StatefulSetReplicas)
        && CorrectedImage != ImageOf(_held) && !_ongoing.HasFlag(Operations.StoppedUpgrade)
        && _facts.Slots.Any(slot => slot.Pod?.HasFailingImage == true && Has(slot, _held) && slot.IsStuckAt(_facts.Now));

    /// <summary>Whether the next pod may become the canary.</summary>
    private bool AdmitsCanary()
    {
        var members = _facts.Slots.Where(slot => slot.Ordinal < _growth.Size).ToList();
        if (!_ongoing.HasFlag(Operations.Verification) || !Precedence.Allows(DueChange.Canary, _ongoing)
            || _facts.Slots.Any(slot => slot.Pod?.Terminating == false && (HasUnverifiedImage(slot) || IsFormerCanary(slot)))
            || (_facts.MembersKnown && !members.TrueForAll(slot => slot.IsVoter)))
            return false;

        // With one or two members, the canary's own restart interrupts the quorum.
        return AreSame(_existing, _desired)
            ? members.Count(slot => slot.Pod is not { Terminating: false }) <= 1
            : _facts.HasQuorum && members.Count(slot => !slot.Working) <= 1;
    }

    private bool HasUnverifiedImage(MemberSlot slot) => _upgrade.IsUnverified && Has(slot, _desired);

    /// <summary>Whether a pod was the canary of an earlier spec. It returns to the held template before the next canary starts.</summary>
    /// <remarks>Admission webhooks can rewrite the images of pods, so the other pods also show the name of the held image.</remarks>
    private bool IsFormerCanary(MemberSlot slot) => slot.Pod is { Image: var image } && !HasUnverifiedImage(slot)
        && image != ImageOf(_held) && image != _upgrade.CurrentImage
        && !_facts.Slots.Any(other => Has(other, _held) && other.Pod?.Image == image);

    private V1PodTemplateSpec FindHeld()
    {
        if (_recorded is not null)
            return AreSame(_recorded, _existing) ? _existing! : _recorded;

        // A stale or edited status lacks the record, although the StatefulSet may have the canary's template.
        var isCanarys = new[] { _facts.Status.Upgrade, _upgrade.Record }
            .Any(upgrade => upgrade?.State is UpgradeStates.Verifying or UpgradeStates.Stopped && upgrade.To == ImageOf(_existing));
        return _existing is null || isCanarys ? _facts.TemplateWith(_upgrade.CurrentImage) : _existing;
    }

    /// <summary>A record ends only once the StatefulSet has the released template, as it may still have a canary's.</summary>
    private string? CreateRecord(V1PodTemplateSpec held) =>
        !IsGuarded && AreSame(held, _desired) && (_recorded is null || AreSame(held, _existing)) ? null
        : AreSame(held, _recorded) || State == ReleaseState.Released ? _facts.Status.HeldTemplate
        : KubernetesJson.Serialize(held);

    /// <summary>Ignores a record that was edited, or copied from another RaftCluster.</summary>
    private V1PodTemplateSpec? ReadRecord()
    {
        try
        {
            var template = _facts.Status.HeldTemplate is { } json ? KubernetesJson.Deserialize<V1PodTemplateSpec>(json) : null;
            return ImageOf(template) is not null && template.GetLabel(Labels.ClusterUid) == _facts.Desired.Uid ? template : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

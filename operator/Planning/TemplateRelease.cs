// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning;

/// <summary>Decides which pod template the StatefulSet gets, and therefore every pod that starts for any reason.</summary>
/// <remarks>
/// While the spec's template must wait, the StatefulSet keeps the <i>held</i> template. The status has a copy, which outlives the
/// StatefulSet. A canary needs the new template for one pod, so the StatefulSet has it only until that pod exists.
/// </remarks>
internal sealed class TemplateRelease
{
    private readonly ClusterView _view;
    private readonly V1PodTemplateSpec? _existing;
    private readonly V1PodTemplateSpec? _recorded;
    private readonly V1PodTemplateSpec _held;
    private readonly bool _admitsCanary;

    public TemplateRelease(ClusterView view)
    {
        _view = view;
        _existing = view.Observation.StatefulSet?.Spec?.Template;
        _recorded = ReadRecord();
        _held = PodTemplateBuilder.WithSecretsOf(FindHeld(), view.Desired.Cluster);
        _admitsCanary = AdmitsCanary();
        Template = Select();
        Record = CreateRecord(_admitsCanary ? _held : Template);
    }

    public V1PodTemplateSpec Template { get; }

    /// <inheritdoc cref="RaftClusterStatus.HeldTemplate"/>
    public string? Record { get; }

    /// <summary>Other changes wait for the spec's Secrets, because they may depend on them.</summary>
    private bool IsOnHold => _view.Desired.Cluster.Spec.Updates.Hold || _view.Secrets.IsPending;

    private bool IsAsleep => _view.IsParked || _view.IsStartingPods;

    /// <summary>Whether an upgrade awaits its backup or its canary. Other changes wait with it, as they may need its image.</summary>
    private bool IsGuarded => _view.Upgrade.Record?.State == UpgradeStates.BackingUp || _view.Upgrade.IsUnverified;

    /// <summary>Whether a pod has neither the released template nor, as a canary, the new one.</summary>
    public bool IsOutdated(MemberSlot slot) => slot.Pod is not null && !Has(slot, Template) && !HasUnverifiedImage(slot);

    /// <summary>Whether a pod that works may restart with the released template.</summary>
    public bool MayRestart(MemberSlot slot) => IsOutdated(slot) && !IsOnHold && (!IsGuarded || _admitsCanary || IsFormerCanary(slot));

    /// <summary>Whether a pod that is stuck may restart. Of the members that wait for an image, only failing ones take it early.</summary>
    public bool MayRepair(MemberSlot slot) => MayRestart(slot) || (IsOutdated(slot)
        && (slot.Pod!.HasFailingImage || ImageOf(Template) == _view.Upgrade.CurrentImage || ImageOf(Template) == slot.Pod.Image));

    private static bool Has(MemberSlot slot, V1PodTemplateSpec template) => slot.Pod?.TemplateHash == TemplateHash.Of(template);

    private static bool AreSame(V1PodTemplateSpec? one, V1PodTemplateSpec? other) => TemplateHash.Of(one) == TemplateHash.Of(other);

    private static string? ImageOf(V1PodTemplateSpec? template) => PodTemplateBuilder.FindServer(template)?.Image;

    private V1PodTemplateSpec Select()
    {
        if (!(IsOnHold || IsAsleep || IsGuarded) || _admitsCanary)
            return _view.Template;
        if (FindCorrectedImage() is { } image)
            return _view.TemplateWith(image);

        // The other changes may be the remedy for a pod that cannot start, such as another node selector.
        var needsSettings = !IsOnHold && !IsAsleep && !_view.Slots.Any(HasUnverifiedImage)
            && _view.Slots.Any(slot => slot.Ordinal < _view.Replicas && slot.IsStuckAt(_view.Now) && !IsFormerCanary(slot));
        return needsSettings ? _view.TemplateWith(ImageOf(_held)) : _held;
    }

    /// <summary>Returns the image that bypasses the hold, the backup and the canary if a failing image prevents a quorum.</summary>
    private string? FindCorrectedImage()
    {
        var image = _view.Upgrade.Record is { State: UpgradeStates.BackingUp } upgrade ? upgrade.To : _view.Upgrade.Image;

        // Ready pods prove a quorum even if the operator cannot reach them.
        return !_view.HasQuorum && _view.Slots.Count(slot => slot.Pod?.Ready == true) < Quorum.Size(_view.StatefulSetReplicas)
            && image != ImageOf(_held) && _view.Upgrade.Record?.State != UpgradeStates.Stopped
            && _view.Slots.Any(slot => slot.Pod?.HasFailingImage == true && Has(slot, _held) && slot.IsStuckAt(_view.Now))
                ? image
                : null;
    }

    /// <summary>Whether the next pod may become the canary. No second pod may be about to start.</summary>
    private bool AdmitsCanary()
    {
        var members = _view.Slots.Where(slot => slot.Ordinal < _view.Size).ToList();
        if (_view.Upgrade.Record?.State != UpgradeStates.Verifying || IsOnHold || _view.IsWaking
            || _view.StatefulSetReplicas != _view.Replicas || _view.Size != _view.Replicas || _view.Move.RunsInPlace
            || _view.Slots.Any(slot => slot.Pod?.Terminating == false && (HasUnverifiedImage(slot) || IsFormerCanary(slot)))
            || (_view.MembersKnown && !members.TrueForAll(slot => slot.IsVoter)))
            return false;

        // With one or two members, the canary's own restart interrupts the quorum.
        return AreSame(_existing, _view.Template)
            ? members.Count(slot => slot.Pod is not { Terminating: false }) <= 1
            : _view.HasQuorum && members.Count(slot => !slot.Working) <= 1;
    }

    private bool HasUnverifiedImage(MemberSlot slot) => _view.Upgrade.IsUnverified && Has(slot, _view.Template);

    /// <summary>Whether a pod was the canary of an earlier spec. It returns to the held template before the next canary starts.</summary>
    /// <remarks>Admission webhooks can rewrite the images of pods, so the other pods also show the name of the held image.</remarks>
    private bool IsFormerCanary(MemberSlot slot) => slot.Pod is { Image: var image } && !HasUnverifiedImage(slot)
        && image != ImageOf(_held) && image != _view.Upgrade.CurrentImage
        && !_view.Slots.Any(other => Has(other, _held) && other.Pod?.Image == image);

    private V1PodTemplateSpec FindHeld()
    {
        if (_recorded is not null)
            return AreSame(_recorded, _existing) ? _existing! : _recorded;

        // Operator 0.4.0 left the canary's template in the StatefulSet, and kept no record.
        var isCanarys = new[] { _view.Status.Upgrade, _view.Upgrade.Record }
            .Any(upgrade => upgrade?.State is UpgradeStates.Verifying or UpgradeStates.Stopped && upgrade.To == ImageOf(_existing));
        return _existing is null || isCanarys ? _view.TemplateWith(_view.Upgrade.CurrentImage) : _existing;
    }

    /// <summary>A record ends only once the StatefulSet has the released template, as it may still have a canary's.</summary>
    private string? CreateRecord(V1PodTemplateSpec held) =>
        !IsGuarded && AreSame(held, _view.Template) && (_recorded is null || AreSame(held, _existing)) ? null
        : AreSame(held, _recorded) || (!IsGuarded && !IsOnHold && !IsAsleep) ? _view.Status.HeldTemplate
        : KubernetesJson.Serialize(held);

    /// <summary>Ignores a record that was edited, or copied from another RaftCluster.</summary>
    private V1PodTemplateSpec? ReadRecord()
    {
        try
        {
            var template = _view.Status.HeldTemplate is { } json ? KubernetesJson.Deserialize<V1PodTemplateSpec>(json) : null;
            return ImageOf(template) is not null && template.GetLabel(Labels.ClusterUid) == _view.Desired.Uid ? template : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

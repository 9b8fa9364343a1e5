// SPDX-License-Identifier: Apache-2.0

using Raft.Surroundings.Tests.Applications;

namespace Raft.Surroundings.Tests.Trials;

/// <summary>Something that happens around a cluster. An instance serves one trial, and may change anything in its namespaces.</summary>
internal abstract class Condition
{
    /// <summary>The name for <c>ONLY</c>.</summary>
    public abstract string Name { get; }

    /// <summary>Whether no client gets stuck, however loaded the machine is. Such conditions also run as tests.</summary>
    public virtual bool IsIndependentOfTiming => false;

    /// <summary>Whether the trial keeps a core busy, or needs a free one.</summary>
    public virtual bool IsBusy => false;

    /// <summary>Whether the applications must reconnect, so that the spread of their libraries adds to the tolerance.</summary>
    public virtual bool RestartsMembers => false;

    public virtual bool UsesTls => true;

    public virtual bool UsesAuthentication => true;

    public virtual IReadOnlyList<Application> Applications => Application.All;

    /// <summary>The longest wait, apart from blackouts, that does not count as late. The default exceeds an election.</summary>
    public virtual TimeSpan Tolerance => TimeSpan.FromSeconds(3);

    /// <summary>How long after the condition an activity may need to recover, before it counts as stuck.</summary>
    public virtual TimeSpan Patience => TimeSpan.FromSeconds(60);

    /// <summary>Runs before the members start.</summary>
    public virtual Task PrepareAsync(TrialScene scene) => Task.CompletedTask;

    /// <summary>Runs before authentication is enabled.</summary>
    public virtual Task FillAsync(TrialScene scene) => Task.CompletedTask;

    /// <summary>Runs while the applications work.</summary>
    public abstract Task HappenAsync(TrialScene scene);
}

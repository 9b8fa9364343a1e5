// SPDX-License-Identifier: Apache-2.0

using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>The applications are stopped, as by a debugger, for longer than their leases last. Their kernel still responds.</summary>
internal sealed class PausedClients : Condition
{
    public override string Name => "paused-clients";

    public override bool IsIndependentOfTiming => true;

    public override Task HappenAsync(TrialScene scene) => scene.BlackOutAsync(async () =>
    {
        await Task.WhenAll(scene.Applications.Select(static application => application.SuspendAsync()));
        await Task.Delay(TimeSpan.FromSeconds(45));
        await Task.WhenAll(scene.Applications.Select(static application => application.ResumeAsync()));
    });
}

// SPDX-License-Identifier: Apache-2.0

using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>
/// The applications' member, or all members, are killed. Many writes came first, and then authentication was enabled and a user lost a
/// role. The store on disk can therefore be older than both changes.
/// </summary>
internal sealed class Crash(bool isOfAll) : Condition
{
    private const string FormerUser = "former";

    public override string Name => isOfAll ? "crash-all" : "crash-one";

    public override bool IsIndependentOfTiming => true;

    public override bool RestartsMembers => true;

    public override async Task FillAsync(TrialScene scene)
    {
        await scene.Administrator.AddUserAsync(FormerUser);
        await scene.Administrator.FillAsync(transactions: 800, valueBytes: 8);
    }

    public override async Task HappenAsync(TrialScene scene)
    {
        await scene.Administrator.CallAsync(
            static member => member.Auth.UserRevokeRoleAsync(new() { Name = FormerUser, Role = FormerUser }));
        new Intruder(scene, "former-user", FormerUser).Start();
        await scene.InterruptAsync(isOfAll ? scene.Cluster.Members : [scene.Home], static process => process.KillAsync());
    }
}

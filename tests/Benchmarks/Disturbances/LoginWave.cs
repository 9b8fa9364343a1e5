// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;

namespace Raft.Benchmarks.Disturbances;

internal sealed class LoginWave : Disturbance
{
    private const int Clients = 60;

    public override string Name => "logins";

    public override string Title => "many logins at once";

    public override string Description => $"{Clients} clients at different addresses log in at once.";

    public override async Task<long> RunAsync(Scene scene, CancellationToken end)
    {
        await Task.WhenAll(Enumerable.Range(0, Clients).Select(number => Scene.RetryAsync(
            async () => (await User.Busy.OnMachine(network: 1, number).LogInAsync(scene.Member.ClientUrl, end)).Channel.Dispose(), end)));
        return 1;
    }
}

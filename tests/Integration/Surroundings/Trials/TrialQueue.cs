// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Trials;

/// <summary>Runs many trials at once while they wait, but only one for every two cores while they start or are busy.</summary>
/// <param name="logs">Receives a folder for each trial.</param>
internal sealed class TrialQueue(DirectoryInfo logs, CancellationToken stop)
{
    private const int WaitingTrialsPerPair = 15;

    /// <summary>Each trial needs about half a GiB, so more cores must not start all trials at once.</summary>
    private static readonly int PairsOfCores = Math.Clamp(Environment.ProcessorCount / 2, 1, 2);

    private readonly SemaphoreSlim _places = new(WaitingTrialsPerPair * PairsOfCores);
    private readonly SemaphoreSlim _cores = new(PairsOfCores);

    public async Task<IReadOnlyList<ClientOutcome>> RunAsync(Condition condition, ServerProgram server, int round = 1)
    {
        await _places.WaitAsync(stop);
        await _cores.WaitAsync(stop);
        var hasCores = true;
        try
        {
            var folder = logs.CreateSubdirectory($"{condition.Name}-{server.Name}-round{round}");
            return await TrialProcess.RunAsync(condition.Name, server, folder, condition.IsBusy ? static () => { } : ReleaseCores, stop);
        }
        finally
        {
            ReleaseCores();
            _places.Release();
        }

        void ReleaseCores()
        {
            if (hasCores)
                _cores.Release();
            hasCores = false;
        }
    }
}

// SPDX-License-Identifier: Apache-2.0

using Raft.Linearizability;

namespace Raft.Robustness.Tests.Workload;

internal interface IRequestMix
{
    Request Next(string generation);

    /// <summary>Receives the response to a request, on which later requests may depend.</summary>
    void Learn(Request request, Response response);
}

/// <summary>
/// Generates random requests for one client. All clients use the same few keys, so that their requests conflict. The keys change
/// periodically to keep the histories short enough to check. Every written value is unique.
/// </summary>
internal sealed class RequestMix(int client, Random random) : IRequestMix
{
    private const int Keys = 12;
    private readonly Dictionary<string, Observation> _seen = [];
    private int _writes;

    public Request Next(string generation)
    {
        var number = random.Next(Keys);
        var key = Key(generation, number);
        var value = $"{client}.{++_writes}";
        return random.Next(100) switch
        {
            < 38 => Request.Get(key),
            < 45 => Request.Get(key) with { IsSerializable = true },
            < 68 => Request.Put(key, value),
            < 74 => Request.Delete(key),
            < 82 => Request.CompareAndSwap(key, _seen.GetValueOrDefault(key).ModRevision ?? 0, value),
            < 90 => Request.CompareAndSwap(key, _seen.GetValueOrDefault(key).Value, value),
            < 95 =>
                new Request(
                    [], [new KeyStep.Put(Key(generation, number & ~1), value), new KeyStep.Put(Key(generation, number | 1), value)], []),
            _ => new Request(
                [new KeyCondition.Version(key, 0)],
                [new KeyStep.Put(key, value), new KeyStep.Get(Key(generation, number ^ 1))],
                [new KeyStep.Get(key), new KeyStep.Delete(Key(generation, number ^ 1))]),
        };
    }

    /// <summary>Records read results for use in later comparisons.</summary>
    public void Learn(Request request, Response response)
    {
        foreach (var (step, result) in request.Branch(response.Succeeded).Zip(response.Results))
        {
            if (step is KeyStep.Get && result.Seen is { } seen)
                _seen[step.Key] = seen;
        }
        if (_seen.Count > 1000)
            _seen.Clear();
    }

    private static string Key(string generation, int number) => $"{generation}/{number}";
}

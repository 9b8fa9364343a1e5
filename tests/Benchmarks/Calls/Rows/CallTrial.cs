// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>Times the calls of one row through one interface. The first call warms up, and only its responses are decoded.</summary>
internal sealed class CallTrial(MethodDescriptor method, IWireClient client)
{
    private readonly List<double> _milliseconds = [];

    /// <summary>Ends a stream at its first response, because every response contains the empty string.</summary>
    public static ByteString FirstResponse => ByteString.Empty;

    public string? Token { get; set; }

    public double MedianMilliseconds => _milliseconds.Skip(1).Order().ElementAt((_milliseconds.Count - 1) / 2);

    /// <param name="until">Ends a stream at the response that has a field with these bytes.</param>
    /// <param name="cause">Runs after the first response. The time then counts from its start.</param>
    public Task TimeAsync(IMessage request, ByteString? until = null, Func<Task>? cause = null) => CallAsync(request, until, cause);

    /// <summary>Also checks that the responses together contain the expected number of items.</summary>
    public async Task TimeAsync<TResponse>(IMessage request, long expected, Func<TResponse, long> count, ByteString? until = null) =>
        Check(await CallAsync(request, until, cause: null), expected, count);

    /// <summary>Times several calls in a row as one, and checks the number of items in their responses.</summary>
    public async Task TimeSeriesAsync<TResponse>(IEnumerable<IMessage> requests, long expected, Func<TResponse, long> count)
    {
        var encoded = requests.Select(client.Encode).ToList();
        var responses = new List<byte[]>();
        var watch = Stopwatch.StartNew();
        foreach (var request in encoded)
            responses.AddRange(await client.CallAsync(method, request, Token).ToListAsync());

        _milliseconds.Add(watch.Elapsed.TotalMilliseconds);
        Check(DecodeIfFirst(responses), expected, count);
    }

    private void Check<TResponse>(List<IMessage> responses, long expected, Func<TResponse, long> count)
    {
        var actual = responses.Cast<TResponse>().Sum(count);
        if (responses.Count > 0 && actual != expected)
            throw new InvalidOperationException($"{method.FullName} through {client.Name}: expected {expected} items, got {actual}");
    }

    private List<IMessage> DecodeIfFirst(List<byte[]> responses) =>
        _milliseconds.Count == 1 ? responses.ConvertAll(response => client.Decode(method, response)) : [];

    private async Task<List<IMessage>> CallAsync(IMessage request, ByteString? until, Func<Task>? cause)
    {
        var encoded = client.Encode(request);
        var end = until is null ? null : client.EncodeField(until);
        var responses = new List<byte[]>();
        var caused = Task.CompletedTask;
        var watch = Stopwatch.StartNew();
        await foreach (var response in client.CallAsync(method, encoded, Token))
        {
            responses.Add(response);
            if (IsEnd(response))
            {
                watch.Stop();
                break;
            }

            if (cause is not null && responses.Count == 1)
            {
                watch.Restart();
                caused = cause();
            }
        }

        _milliseconds.Add(watch.Elapsed.TotalMilliseconds);
        await caused;
        if (responses.Count == 0 || (end is not null && watch.IsRunning))
            throw new InvalidOperationException($"{method.FullName} through {client.Name} has ended without the expected response");
        return DecodeIfFirst(responses);

        bool IsEnd(byte[] response) => end is not null && response.AsSpan().IndexOf(end) >= 0;
    }
}

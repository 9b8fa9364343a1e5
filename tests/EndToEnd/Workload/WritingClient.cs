// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.EndToEnd.Tests.Environment;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Workload;

/// <summary>
/// A client that writes continuously. Each write has its own key, so that it can be retried on any member until it is acknowledged.
/// </summary>
internal sealed class WritingClient : IAsyncDisposable
{
    private const int Writers = 4;
    private const int ReadEvery = 8;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(50);

    private readonly Func<IReadOnlyList<MemberConnection>> _members;
    private readonly ConcurrentDictionary<string, string> _acknowledged;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _writing;

    /// <summary>Starts the client.</summary>
    /// <param name="name">A key prefix that is unique to this client.</param>
    /// <param name="members">Returns the members that are currently ready.</param>
    /// <param name="acknowledged">Receives all acknowledged keys and values.</param>
    public WritingClient(string name, Func<IReadOnlyList<MemberConnection>> members, ConcurrentDictionary<string, string> acknowledged)
    {
        _members = members;
        _acknowledged = acknowledged;
        _writing = Task.WhenAll(
            Enumerable.Range(0, Writers).Select(writer => Task.Run(() => WriteAsync($"load/{name}/{writer}/", writer))));
    }

    public WriteRecord Record { get; } = new();

    /// <summary>Waits for in-flight writes and returns the statistics.</summary>
    public async Task<WriteRecord> StopAsync()
    {
        await _stopping.CancelAsync();
        await _writing;
        Record.End();
        return Record;
    }

    /// <summary>Waits until the given number of additional writes have been acknowledged.</summary>
    public Task WaitForWritesAsync(int count, TimeSpan timeout)
    {
        var goal = Record.Acknowledged + count;
        return Until.NoProblemAsync($"{count} acknowledged writes", timeout, _ =>
            Task.FromResult(Record.Acknowledged >= goal ? null : $"{goal - Record.Acknowledged} are missing"));
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _writing;
        _stopping.Dispose();
    }

    private async Task WriteAsync(string prefix, int writer)
    {
        var cursor = new Cursor { Next = writer };
        for (var number = 0; !_stopping.IsCancellationRequested; number++)
        {
            var key = $"{prefix}{number:D8}";
            var value = $"{key}={Random.Shared.NextInt64():x16}";
            var knownBefore = Record.LastRevision;
            var put = await SendAsync(cursor, (member, options) => member.KeyValue.PutAsync(Put(key, value), options));
            if (put is null)
            {
                Record.FailWrite();
                continue;
            }

            _acknowledged[key] = value;
            Record.Acknowledge(key, put.Header.Revision, knownBefore);
            if (number % ReadEvery == 0)
                await ReadBackAsync(cursor, key, value);
            await Task.Delay(Pause);
        }
    }

    /// <summary>Reads the key from another member with a linearizable read, which must return the acknowledged value.</summary>
    private async Task ReadBackAsync(Cursor cursor, string key, string value)
    {
        cursor.Next++;
        var range = await SendAsync(cursor, (member, options) => member.KeyValue.RangeAsync(Get(key), options));
        // A scenario that restores an earlier state removes the writes that it expects to lose.
        if (range is null || !_acknowledged.ContainsKey(key))
            return;
        var found = range.Kvs.Count == 1 ? range.Kvs[0].Value.ToStringUtf8() : "(none)";
        if (found != value)
            Record.AddInconsistency($"{key} was acknowledged with '{value}', but a later linearizable read returned '{found}'");
    }

    /// <summary>
    /// Tries each member in turn until one responds, and uses that member for later requests. Returns null after a timeout.
    /// </summary>
    private async Task<T?> SendAsync<T>(Cursor cursor, Func<MemberConnection, CallOptions, AsyncUnaryCall<T>> send)
        where T : class
    {
        var elapsed = Stopwatch.StartNew();
        while (elapsed.Elapsed < WriteTimeout)
        {
            var members = _members();
            if (members.Count > 0)
            {
                var member = members[(int)((uint)cursor.Next % members.Count)];
                try
                {
                    return await send(member, new CallOptions(deadline: DateTime.UtcNow + RequestTimeout));
                }
                catch (Exception failure) when (failure is RpcException or ObjectDisposedException)
                {
                    Record.FailRequest($"{member.Name}: {Reason(failure)}");
                    cursor.Next++;
                }
            }

            await Task.Delay(PauseAfterFailure);
        }

        return null;
    }

    private static string Reason(Exception failure) =>
        failure is RpcException error ? $"{error.StatusCode} {error.Status.Detail}" : failure.GetType().Name;

    private static PutRequest Put(string key, string value) =>
        new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };

    private static RangeRequest Get(string key) => new() { Key = ByteString.CopyFromUtf8(key) };

    /// <summary>Tracks which member a writer sends its requests to.</summary>
    private sealed class Cursor
    {
        public int Next { get; set; }
    }
}

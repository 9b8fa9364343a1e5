// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Commands;

/// <summary>Three members with seeded keys, and a folder for the files that commands write.</summary>
internal sealed class FilledCluster : IAsyncDisposable
{
    private readonly MeasuredCluster _cluster;
    private readonly DirectoryInfo _folder;
    private readonly SeededData _data;
    private readonly CancellationToken _stop;

    public FilledCluster(ServerKind kind, CommandInput input, DirectoryInfo data, CancellationToken stop)
    {
        _cluster = new(kind, data);
        _folder = data.CreateSubdirectory($"commands-{Guid.NewGuid():N}");
        _data = new(seed: input.Keys);
        _stop = stop;
        Input = input;
        Keys = [.. Enumerable.Range(0, input.Keys).Select(_ => _data.NextKey())];
        Value = _data.NextValue(input.ValueBytes);
        Leader = _cluster.Members[0];
    }

    public ServerKind Kind => _cluster.Kind;

    public CommandInput Input { get; }

    /// <summary>The value for a put.</summary>
    public string Value { get; }

    public IReadOnlyList<string> Keys { get; }

    public LocalMember Leader { get; private set; }

    public LocalMember Follower => _cluster.Members.First(member => member != Leader);

    public async Task StartAsync()
    {
        await _cluster.StartAsync();
        Leader = await _cluster.GetLeaderAsync();
        await WriteKeysAsync();
        await _cluster.WaitUntilIdleAsync(_stop);
    }

    /// <summary>Gives each key a new value.</summary>
    public async Task WriteKeysAsync()
    {
        using var client = new StoreClient(Leader, _stop);
        foreach (var keys in Keys.Chunk(StoreClient.KeysPerTransaction))
        {
            var transaction = new TxnRequest { Success = { keys.Select(CreatePut) } };
            await client.Kv.TxnAsync(transaction, cancellationToken: _stop);
        }

        await _cluster.WaitUntilAllCaughtUpAsync();
    }

    public async Task<long> GetRevisionAsync()
    {
        var header = await _cluster.GetHeaderAsync();
        return header.Revision;
    }

    /// <summary>Starts a stopped member, and waits until it has served a linearizable read.</summary>
    public Task RestartAsync(LocalMember member)
    {
        _cluster.Restart(member);
        return MeasuredCluster.WaitUntilReadableAsync(member);
    }

    /// <summary>Returns a program whose commands connect to the leader, and keep their temporary files on the disk of the data.</summary>
    public TimedProgram Connect(string program)
    {
        var variables = new Dictionary<string, string> { ["ETCDCTL_ENDPOINTS"] = Leader.ClientUrl, ["TMPDIR"] = _folder.FullName };
        return new(program, variables, _stop);
    }

    /// <summary>Returns a path that does not exist yet.</summary>
    public string NewPath() => Path.Combine(_folder.FullName, $"{Guid.NewGuid():N}");

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private RequestOp CreatePut(string key) =>
        new() { RequestPut = new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(_data.NextValue()) } };
}

// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Stores;
using Raft.ObjectStores;

[assembly: AssemblyFixture(typeof(SharedStoreServers))]

namespace Raft.Agent.Tests.Stores;

public enum StoreKind
{
    Minio,
    Swift,
    Moto,
    S3rver,
    Azurite,
    FakeGcs,
    Volume,
}

/// <summary>Starts each server when the first test needs it, and stops all servers after the last test.</summary>
public sealed class SharedStoreServers : IAsyncDisposable
{
    private static readonly Dictionary<StoreKind, Task<IAsyncDisposable>> Servers = [];

    public static async Task<T> GetAsync<T>(StoreKind kind)
    {
        Task<IAsyncDisposable> server;
        lock (Servers)
            server = Servers[kind] = Servers.GetValueOrDefault(kind) ?? StartAsync(kind);
        return (T)await server;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in Servers.Values.Where(static server => server.IsCompletedSuccessfully))
            await (await server).DisposeAsync();
    }

    private static async Task<IAsyncDisposable> StartAsync(StoreKind kind) => kind switch
    {
        StoreKind.Minio => await S3Server.StartMinioAsync(),
        StoreKind.Swift => await S3Server.StartSwiftAsync(),
        StoreKind.Moto => await S3Server.StartMotoAsync(),
        StoreKind.S3rver => await S3Server.StartS3rverAsync(),
        StoreKind.Azurite => await AzuriteServer.StartAsync(),
        StoreKind.FakeGcs => await FakeGcsServer.StartAsync(),
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "this kind of store has no server"),
    };
}

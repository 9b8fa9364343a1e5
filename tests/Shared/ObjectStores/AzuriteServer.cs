// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Security.Cryptography;

namespace Raft.ObjectStores;

/// <summary>Microsoft's Azure Blob Storage emulator.</summary>
public sealed class AzuriteServer : IAsyncDisposable
{
    public const string Account = "raft";

    private readonly StoreProcess _process;

    private AzuriteServer(StoreProcess process) => _process = process;

    /// <summary>The server URL. Append the account name to get the account URL.</summary>
    public string Endpoint => _process.Endpoint;

    public string AccountKey { get; } = Convert.ToBase64String(RandomNumberGenerator.GetBytes(64));

    public static async Task<AzuriteServer> StartAsync(IPAddress? address = null)
    {
        var script = StoreProcess.GetInstalled("azurite/node_modules/azurite/dist/src/blob/main.js");
        var process = new StoreProcess(address);
        var server = new AzuriteServer(process);
        await process.StartAsync(
            "node",
            [script, "--disableTelemetry", "--silent", "-l", process.Folder, "--blobHost", process.Host, "--blobPort", process.Port],
            new() { ["AZURITE_ACCOUNTS"] = $"{Account}:{server.AccountKey}" });
        return server;
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}

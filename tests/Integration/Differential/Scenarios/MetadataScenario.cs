// SPDX-License-Identifier: Apache-2.0

using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Servers;
using Raft.Differential.Tests.Wire;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Scenarios;

/// <summary>
/// Sends the metadata that client libraries, proxies and tracing tools add, including unusually large, numerous or malformed headers.
/// </summary>
internal static class MetadataScenario
{
    private const string Method = "/etcdserverpb.KV/Range";

    /// <summary>
    /// <c>:authority</c> values that real clients send. gRPC's C core sends the whole target, etcd's Go client 3.5.0 sends an object
    /// address, and Unix socket clients send a path.
    /// </summary>
    private static readonly string[] Authorities =
    [
        "localhost", "127.0.0.1:1,127.0.0.1:2", "127.0.0.1%3A1,127.0.0.1%3A2", "#initially=[127.0.0.1:2379]", "unix:/tmp/etcd.sock",
        "/tmp/etcd.sock",
        "http://127.0.0.1:2379", "etcd-endpoints://0xc000/127.0.0.1:2379", "a b", "user@host", "[::1", "host:port", "_", "%",
    ];

    public static async Task RunAsync(ScenarioReport report)
    {
        await using var etcd = new RawServer(await TestServers.StartEtcdAsync());
        await using var raft = new RawServer(await TestServers.StartRaftAsync());
        foreach (var (name, difference, metadata) in Cases())
        {
            var request = new RangeRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") };
            report.Compare(
                name, await etcd.StatusAsync(Method, request, metadata), await raft.StatusAsync(Method, request, metadata), difference);
        }

        foreach (var authority in Authorities)
            report.Compare(
                $"the authority '{authority}'", await etcd.CallWithAuthorityAsync(authority), await raft.CallWithAuthorityAsync(authority));
    }

    private static IEnumerable<(string Name, string? Difference, (string, string)[] Metadata)> Cases()
    {
        foreach (var bytes in new[] { 1_000, 10_000, 40_000, 100_000, 400_000 })
            yield return ($"one entry of {bytes} bytes", null, [("x-large", new string('x', bytes))]);
        foreach (var count in new[] { 50, 101, 500, 900 })
            yield return ($"{count} entries", null, [.. Enumerable.Range(0, count).Select(i => ($"x-entry-{i}", "value"))]);
        yield return ("the same entry 200 times", null, [.. Enumerable.Repeat(("x-entry", "value"), 200)]);
        yield return ("binary metadata", null, [("trace-bin", "AAECAwQ=")]);
        yield return ("binary metadata without padding", null, [("trace-bin", "AAECAwQ")]);
        yield return ("binary metadata that is not base64", KnownDifference.MalformedMetadata, [("trace-bin", "!")]);
        yield return ("an empty value", null, [("x-empty", "")]);
        yield return ("printable characters", null, [("x-text", "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~")]);
        yield return ("a timeout", null, [("grpc-timeout", "5S")]);
        yield return ("a timeout without a unit", KnownDifference.MalformedMetadata, [("grpc-timeout", "5")]);
        yield return ("an encoding that does not exist", KnownDifference.MalformedMetadata, [("grpc-encoding", "none-such")]);
        yield return ("hasleader twice", null, [("hasleader", "true"), ("hasleader", "true")]);
    }
}

// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Google.Protobuf;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.ControlPlane;

/// <summary>Pods as a real kube-apiserver has stored them, each in a namespace of its own. Copies get a number in their name.</summary>
internal sealed class PodSamples(RangeResponse stored)
{
    public const string Prefix = "/registry/pods/";
    public const int Count = 2_000;

    /// <summary>The end of each sample's name. A number of the same length keeps the encoding valid.</summary>
    private const string Placeholder = "xxxxxxx";

    public double AverageBytes { get; } = stored.Kvs.Average(static pair => pair.Value.Length);

    /// <summary>Reads the samples of an earlier run, or creates them.</summary>
    public static async Task<PodSamples> LoadAsync(string apiServer, ServerKind kind, DirectoryInfo data, CancellationToken stop)
    {
        var path = Path.Combine(data.FullName, "pods.bin");
        if (!File.Exists(path))
            await File.WriteAllBytesAsync(path, (await CreateAsync(apiServer, kind, data, stop)).ToByteArray(), CancellationToken.None);
        return new(RangeResponse.Parser.ParseFrom(await File.ReadAllBytesAsync(path, stop)));
    }

    /// <summary>Returns the path of a pod in the Kubernetes API.</summary>
    public string PathOf(int number) => CreatePut(number).Key.ToStringUtf8().Split('/') is [.., var space, var name]
        ? $"/api/v1/namespaces/{space}/pods/{name}"
        : throw new InvalidDataException("The key of a pod has no namespace.");

    public PutRequest CreatePut(int number)
    {
        var (sample, digits) = (stored.Kvs[number % Count], Encoding.ASCII.GetBytes($"{number:0000000}"));
        return new() { Key = Rename(sample.Key), Value = Rename(sample.Value) };

        ByteString Rename(ByteString bytes)
        {
            var copy = bytes.ToByteArray();
            digits.CopyTo(copy, copy.AsSpan().IndexOf(Encoding.ASCII.GetBytes($"-{Placeholder}")) + 1);
            return UnsafeByteOperations.UnsafeWrap(copy);
        }
    }

    private static async Task<RangeResponse> CreateAsync(string apiServer, ServerKind kind, DirectoryInfo data, CancellationToken stop)
    {
        await using var cluster = new MeasuredCluster(kind, data, size: 1);
        await cluster.StartAsync();
        await using var server = new KubeApiServer(apiServer, cluster.Members.Select(static member => member.ClientUrl), stop);
        await server.StartAsync();
        await Parallel.ForAsync(0, Count, stop, async (number, _) =>
        {
            var (pod, status) = new PodManifest(number).Create(Placeholder);
            var pods = $"/api/v1/namespaces/{pod["metadata"]!["namespace"]}/pods";
            await server.SendAsync(HttpMethod.Post, $"{pods}?fieldManager=kube-controller-manager", pod.ToJsonString());
            await server.SendAsync(
                HttpMethod.Patch, $"{pods}/{pod["metadata"]!["name"]}/status?fieldManager=kubelet", status.ToJsonString());
        });
        using var client = new StoreClient(cluster.Members[0], stop);
        var stored = await client.Kv.RangeAsync(StoreClient.All(Prefix), cancellationToken: stop);
        StoreClient.Expect(Count, stored.Count);
        return stored;
    }
}

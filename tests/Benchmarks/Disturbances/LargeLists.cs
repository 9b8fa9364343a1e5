// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Benchmarks.Bystander;
using Raft.Benchmarks.Store;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Disturbances;

internal sealed class LargeLists() : BusyClients(32)
{
    private const int Keys = 10_000, ValueKiB = 2;

    /// <summary>Parsing the lists would cost the load generator more CPU time than they cost the server.</summary>
    private static readonly Method<RangeRequest, object> UnparsedRange = new(
        MethodType.Unary, KV.Descriptor.FullName, "Range",
        Marshallers.Create(Google.Protobuf.MessageExtensions.ToByteArray, RangeRequest.Parser.ParseFrom),
        new Marshaller<object>(static (_, _) => throw new NotSupportedException(), static context => context.PayloadLength));

    public override string Name => "list";

    public override string Title => "large lists";

    public override string Description => $"{Clients} clients list {Keys:N0} values of {ValueKiB} KiB for {Seconds} s.";

    public override Task PrepareAsync(Scene scene, CancellationToken end) =>
        scene.Busy.PutAsync(Scene.DisturbedPrefix, Keys, ValueKiB << 10);

    protected override async Task SendAsync(Scene scene, int client, CancellationToken end) => await scene.Busy.Channel.CreateCallInvoker()
        .AsyncUnaryCall(UnparsedRange, null, new(cancellationToken: end), StoreClient.All(Scene.DisturbedPrefix));
}

// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Raft.Benchmarks.Calls.Rows;

namespace Raft.Benchmarks.Calls;

/// <summary>Treats each call as a stream of responses, which is the same on the wire.</summary>
internal sealed class GrpcWireClient(CallInvoker invoker, CancellationToken stop) : IWireClient
{
    private static readonly Marshaller<byte[]> Unchanged = Marshallers.Create(static bytes => bytes, static bytes => bytes);

    public string Name => "gRPC";

    public bool Has(MethodDescriptor method) => true;

    public byte[] Encode(IMessage request) => request.ToByteArray();

    public byte[] EncodeField(ByteString bytes) => bytes.ToByteArray();

    public IMessage Decode(MethodDescriptor method, byte[] response) => method.OutputType.Parser.ParseFrom(response);

    public async IAsyncEnumerable<byte[]> CallAsync(MethodDescriptor method, byte[] request, string? token)
    {
        var streaming = new Method<byte[], byte[]>(MethodType.ServerStreaming, method.Service.FullName, method.Name, Unchanged, Unchanged);
        var headers = token is null ? null : new Metadata { { "token", token } };
        using var call = invoker.AsyncServerStreamingCall(streaming, host: null, new(headers, cancellationToken: stop), request);
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
            yield return call.ResponseStream.Current;
    }
}

// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>An interface of the server. Encoding and decoding are separate steps, so that they do not count as the server's time.</summary>
internal interface IWireClient
{
    string Name { get; }

    bool Has(MethodDescriptor method);

    byte[] Encode(IMessage request);

    /// <summary>Returns the form that a field with these bytes has in a response.</summary>
    byte[] EncodeField(ByteString bytes);

    IMessage Decode(MethodDescriptor method, byte[] response);

    /// <summary>Sends one request, and returns the responses as they arrive.</summary>
    /// <exception cref="Grpc.Core.RpcException">The call has failed.</exception>
    IAsyncEnumerable<byte[]> CallAsync(MethodDescriptor method, byte[] request, string? token);
}

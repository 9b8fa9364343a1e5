// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Text.Json;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Raft.Server.Calls.Admission.Requests;

namespace Raft.Server.Api.Gateway;

/// <summary>Splits a request body into JSON objects.</summary>
internal static class GatewayJson
{
    /// <summary>Reads the JSON objects of a body one at a time.</summary>
    /// <param name="type">The message type of each object.</param>
    /// <param name="bytesMax">The maximum size of one object, in bytes.</param>
    /// <exception cref="RpcException">
    /// INVALID_ARGUMENT: the body is not valid JSON. RESOURCE_EXHAUSTED: an object is too large, or the server does not have enough memory
    /// for it. DEADLINE_EXCEEDED: the body did not arrive in time.
    /// </exception>
    public static async IAsyncEnumerable<JsonRequest> ReadValuesAsync(RequestBodyReader body, MessageDescriptor type, int bytesMax)
    {
        var end = new JsonValueEnd();
        while (await body.TryReadAsync())
        {
            var rest = body.Buffer;
            while (TryTake(ref rest, end, type, body.IsCompleted) is { } value)
            {
                yield return value;
            }

            if (rest.Length > bytesMax)
            {
                throw new RpcException(
                    new Status(StatusCode.ResourceExhausted, $"raftserver: the request exceeds the maximum size of {bytesMax} bytes"));
            }

            body.AdvanceTo(rest.Start);
            if (body.IsCompleted)
            {
                yield break;
            }
        }

        throw new RpcException(body.Rejection);
    }

    private static JsonRequest? TryTake(ref ReadOnlySequence<byte> rest, JsonValueEnd end, MessageDescriptor type, bool isAll)
    {
        try
        {
            if (!end.TryFind(rest, out var length))
            {
                // If the body ends inside an object, parse the object anyway so that the parser produces the error message.
                return isAll && end.HasBegun ? new JsonRequest(rest, type) : null;
            }

            var value = new JsonRequest(rest.Slice(0, length), type);
            rest = rest.Slice(length);
            return value;
        }
        catch (Exception error) when (error is JsonException or InvalidDataException or InvalidOperationException or FormatException)
        {
            // GetString throws an InvalidOperationException for an unpaired surrogate.
            throw JsonRequest.Invalid(error.Message);
        }
    }
}

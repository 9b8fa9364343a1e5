// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;

namespace Raft.Server.Calls.Metrics;

/// <summary>A stream message that is not a Protobuf object.</summary>
internal interface ISizedMessage
{
    /// <summary>Returns the size of the encoded message in bytes.</summary>
    int CalculateSize();
}

/// <summary>Counts the messages in streaming calls. Unary calls are counted directly by <see cref="MethodMetrics"/>.</summary>
internal static class CountedStreams
{
    public static IAsyncStreamReader<T> Counted<T>(this IAsyncStreamReader<T> requests, ServerCallContext context) =>
        Find(context) is { } method ? new Reader<T>(requests, method) : requests;

    public static IServerStreamWriter<T> Counted<T>(this IServerStreamWriter<T> responses, ServerCallContext context) =>
        Find(context) is { } method ? new Writer<T>(responses, method) : responses;

    private static MethodMetrics? Find(ServerCallContext context)
    {
        var http = context.GetHttpContext();
        return http.RequestServices.GetRequiredService<GrpcMetrics>().Find(http);
    }

    private static long SizeOf<T>(T message) => message switch
    {
        IMessage protobuf => protobuf.CalculateSize(),
        ISizedMessage encoded => encoded.CalculateSize(),
        _ => 0,
    };

    private sealed class Reader<T>(IAsyncStreamReader<T> requests, MethodMetrics method) : IAsyncStreamReader<T>
    {
        public T Current => requests.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await requests.MoveNext(cancellationToken))
            {
                return false;
            }

            method.Received(SizeOf(Current));
            return true;
        }
    }

    private sealed class Writer<T>(IServerStreamWriter<T> responses, MethodMetrics method) : IServerStreamWriter<T>
    {
        public WriteOptions? WriteOptions
        {
            get => responses.WriteOptions;
            set => responses.WriteOptions = value;
        }

        public Task WriteAsync(T message)
        {
            method.Sent(SizeOf(message));
            return responses.WriteAsync(message);
        }

        public Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            method.Sent(SizeOf(message));
            return responses.WriteAsync(message, cancellationToken);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Api.Watching;

/// <summary>The service definition for etcdserverpb.Watch. It matches the generated code except for the response type.</summary>
internal static class WatchMethods
{
    private static readonly Method<WatchRequest, WatchFrame> Method = new(
        MethodType.DuplexStreaming,
        Protocol.Etcd.Watch.Descriptor.FullName,
        "Watch",
        new Marshaller<WatchRequest>(
            static (_, _) => throw new NotSupportedException("The server only reads this message."),
            static context => WatchRequest.Parser.ParseFrom(context.PayloadAsReadOnlySequence())),
        WatchFrame.Marshaller);

    /// <summary>Called by gRPC: once to discover the methods, and then once for each instance of the service.</summary>
    public static void BindService(ServiceBinderBase binder, WatchBase? service) =>
        binder.AddMethod(Method, service is null ? null : new DuplexStreamingServerMethod<WatchRequest, WatchFrame>(service.Watch));

    [BindServiceMethod(typeof(WatchMethods), nameof(BindService))]
    public abstract class WatchBase
    {
        /// <summary>Serves any number of watchers on one stream.</summary>
        public abstract Task Watch(
            IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchFrame> responseStream, ServerCallContext context);
    }
}

// SPDX-License-Identifier: Apache-2.0

using Grpc.AspNetCore.Server.Model;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Pipeline;

internal static class PipelineRegistration
{
    public static void AddCallPipeline(this IServiceCollection services, ServerOptions options)
    {
        services.AddSingleton<CallEntry>();
        services.AddSingleton<StartGate>();
        services.AddSingleton<MethodGuard>();
        services.AddSingleton<ErrorConverter>();
        services.AddSingleton<Proposer>();
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = options.ReceivedBytesMax;
            grpc.MaxSendMessageSize = null;
            grpc.IgnoreUnknownServices = true; // see UnimplementedMethods
        });
        services.RemoveAll(typeof(IServiceMethodProvider<>));
        services.AddSingleton(typeof(IServiceMethodProvider<>), typeof(UntypedMethodProvider<>));
    }
}

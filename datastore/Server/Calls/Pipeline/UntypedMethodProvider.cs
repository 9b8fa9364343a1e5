// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Calls.Pipeline;

/// <summary>
/// Registers the methods of a gRPC service, each with its policy and behind the <see cref="MethodGuard"/>. It declares the messages of
/// unary methods as <see cref="object"/>.
/// </summary>
/// <remarks>
/// With gRPC's own provider, the native runtime constructs the generic types of a call handler for each pair of message types, which
/// dominates the start of a member. Here, all unary methods of a service share these types. Attributes do not become endpoint metadata.
/// </remarks>
internal sealed class UntypedMethodProvider<
    [DynamicallyAccessedMembers(
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicMethods
        | DynamicallyAccessedMemberTypes.NonPublicMethods)] TService>(MethodGuard guard) : IServiceMethodProvider<TService>
    where TService : class
{
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<TService> context)
    {
        var generated = typeof(TService).BaseType!;
        var binding = generated.GetCustomAttribute<BindServiceMethodAttribute>()
            ?? throw new InvalidOperationException($"{typeof(TService)} must derive directly from the base class of a gRPC service");
        binding.BindType.GetMethod(binding.BindMethodName, [typeof(ServiceBinderBase), generated])!
            .Invoke(null, [new Binder(context, guard), null]);
    }

    /// <summary>The generated code passes no handlers, because no instance of the service exists yet.</summary>
    private sealed class Binder(ServiceMethodProviderContext<TService> context, MethodGuard guard) : ServiceBinderBase
    {
        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, UnaryServerMethod<TIn, TOut>? handler)
        {
            var serve = Find<UnaryServerMethod<TService, TIn, TOut>>(method);
            var untyped = new Method<object, object>(
                method.Type, method.ServiceName, method.Name, Untype(method.RequestMarshaller), Untype(method.ResponseMarshaller));
            context.AddUnaryMethod(untyped, MetadataOf(method), (service, request, call) =>
                guard.RespondAsync(call, (IMessage)request, () => serve(service, (TIn)request, call), ResultOf<TOut>));
        }

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ClientStreamingServerMethod<TIn, TOut>? handler)
        {
            var serve = Find<ClientStreamingServerMethod<TService, TIn, TOut>>(method);
            context.AddClientStreamingMethod(method, MetadataOf(method), async (service, requests, call) => (TOut)await guard.RespondAsync(
                call, request: null, () => serve(service, new CheckedRequestStream<TIn>(requests), call), ResultOf<TOut>));
        }

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ServerStreamingServerMethod<TIn, TOut>? handler)
        {
            var serve = Find<ServerStreamingServerMethod<TService, TIn, TOut>>(method);
            context.AddServerStreamingMethod(method, MetadataOf(method), (service, request, responses, call) =>
                guard.StreamAsync(call, (IMessage)request, () => serve(service, request, responses.Counted(call), call)));
        }

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, DuplexStreamingServerMethod<TIn, TOut>? handler)
        {
            var serve = Find<DuplexStreamingServerMethod<TService, TIn, TOut>>(method);
            context.AddDuplexStreamingMethod(method, MetadataOf(method), (service, requests, responses, call) => guard.StreamAsync(
                call, request: null,
                () => serve(service, new CheckedRequestStream<TIn>(requests).Counted(call), responses.Counted(call), call)));
        }

        private static List<object> MetadataOf(IMethod method) =>
            [new HttpMethodMetadata([HttpMethods.Post], acceptCorsPreflight: true), MethodTable.Get(method.ServiceName, method.Name)];

        private static T Find<T>(IMethod method)
            where T : Delegate =>
            typeof(TService).GetMethods().Single(found => found.IsVirtual && found.Name == method.Name).CreateDelegate<T>();

        private static Marshaller<object> Untype<T>(Marshaller<T> typed)
            where T : class =>
            new((message, output) => typed.ContextualSerializer((T)message, output), typed.ContextualDeserializer);

        private static object ResultOf<T>(Task completed)
            where T : class => ((Task<T>)completed).Result;
    }
}

// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;

namespace Raft.Server.Rpc;

/// <summary>Registers the methods of a gRPC service, and declares the messages of its unary methods as <see cref="object"/>.</summary>
/// <remarks>
/// With gRPC's own provider, the native runtime constructs the generic types of a call handler for each pair of message types, which
/// dominates the start of a member. Here, all unary methods of a service share these types. Attributes do not become endpoint metadata.
/// </remarks>
internal sealed class UntypedMethodProvider<
    [DynamicallyAccessedMembers(
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicMethods
        | DynamicallyAccessedMemberTypes.NonPublicMethods)] TService> : IServiceMethodProvider<TService>
    where TService : class
{
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<TService> context)
    {
        var generated = typeof(TService).BaseType!;
        var binding = generated.GetCustomAttribute<BindServiceMethodAttribute>()
            ?? throw new InvalidOperationException($"{typeof(TService)} must derive directly from the base class of a gRPC service");
        binding.BindType.GetMethod(binding.BindMethodName, [typeof(ServiceBinderBase), generated])!
            .Invoke(null, [new Binder(context), null]);
    }

    /// <summary>The generated code passes no handlers, because no instance of the service exists yet.</summary>
    private sealed class Binder(ServiceMethodProviderContext<TService> context) : ServiceBinderBase
    {
        private readonly List<object> _metadata = [new HttpMethodMetadata([HttpMethods.Post], acceptCorsPreflight: true)];

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, UnaryServerMethod<TIn, TOut>? handler)
        {
            var serve = Find<UnaryServerMethod<TService, TIn, TOut>>(method);
            var untyped = new Method<object, object>(
                method.Type, method.ServiceName, method.Name, Untype(method.RequestMarshaller), Untype(method.ResponseMarshaller));
            context.AddUnaryMethod(untyped, _metadata, (service, request, call) =>
                AwaitAsync(serve(service, (TIn)request, call), static completed => ((Task<TOut>)completed).Result));
        }

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ClientStreamingServerMethod<TIn, TOut>? handler) =>
            context.AddClientStreamingMethod(method, _metadata, Find<ClientStreamingServerMethod<TService, TIn, TOut>>(method));

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ServerStreamingServerMethod<TIn, TOut>? handler) =>
            context.AddServerStreamingMethod(method, _metadata, Find<ServerStreamingServerMethod<TService, TIn, TOut>>(method));

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, DuplexStreamingServerMethod<TIn, TOut>? handler) =>
            context.AddDuplexStreamingMethod(method, _metadata, Find<DuplexStreamingServerMethod<TService, TIn, TOut>>(method));

        private static T Find<T>(IMethod method)
            where T : Delegate =>
            typeof(TService).GetMethods().Single(found => found.IsVirtual && found.Name == method.Name).CreateDelegate<T>();

        private static Marshaller<object> Untype<T>(Marshaller<T> typed)
            where T : class =>
            new((message, output) => typed.ContextualSerializer((T)message, output), typed.ContextualDeserializer);

        /// <summary>Not generic in the response, so that all methods share its state machine.</summary>
        private static async Task<object> AwaitAsync(Task call, Func<Task, object> getResponse)
        {
            await call;
            return getResponse(call);
        }
    }
}

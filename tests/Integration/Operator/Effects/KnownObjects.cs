// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;

namespace Raft.Operator.Effects.Tests;

/// <summary>A client that returns the given objects and supports no other requests.</summary>
public class KnownObjects : DispatchProxy
{
    private IReadOnlyCollection<IKubernetesObject<V1ObjectMeta>> _objects = [];

    internal static IKubernetesClient Create(params IReadOnlyCollection<IKubernetesObject<V1ObjectMeta>> objects)
    {
        var client = DispatchProxy.Create<IKubernetesClient, KnownObjects>();
        ((KnownObjects)client)._objects = objects;
        return client;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var read = targetMethod?.Name switch
        {
            nameof(IKubernetesClient.GetAsync) => nameof(Get),
            nameof(IKubernetesClient.ListAsync) => nameof(List),
            _ => throw new NotSupportedException($"{targetMethod}"),
        };
        return typeof(KnownObjects).GetMethod(read, BindingFlags.NonPublic | BindingFlags.Instance)!
            .MakeGenericMethod(targetMethod!.GetGenericArguments()).Invoke(this, [args![0]]);
    }

    private Task<T?> Get<T>(string name)
        where T : IKubernetesObject<V1ObjectMeta> => Task.FromResult(_objects.OfType<T>().FirstOrDefault(known => known.Metadata.Name == name));

    private Task<IList<T>> List<T>(string? @namespace)
        where T : IKubernetesObject<V1ObjectMeta> => Task.FromResult<IList<T>>([.. _objects.OfType<T>()]);
}

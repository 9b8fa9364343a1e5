// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http.Features;

namespace Raft.Server;

internal static class FeatureLookup
{
    /// <summary>
    /// Like <see cref="IFeatureCollection.Get"/>, for the path of every call. That method is generic and virtual, so native code must
    /// resolve it at run time, once for the request and again for its connection.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static T? Find<T>(this IFeatureCollection features)
        where T : class => (T?)features[typeof(T)];
}

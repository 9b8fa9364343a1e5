// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;
using Raft.Transport.Connections;

namespace Raft.Transport;

/// <summary>Fetches the member list from running members. Used by a member that does not belong to a cluster yet.</summary>
public static class MemberDiscovery
{
    /// <summary>Queries the URLs in order and returns the first successful response.</summary>
    /// <exception cref="IOException">All URLs failed. The message contains the last error.</exception>
    public static async Task<ClusterMembers> QueryFirstAsync(
        IReadOnlyList<string> urls, PeerOptions options, CancellationToken cancellation)
    {
        IOException last = new("there is no other peer URL");
        foreach (var url in urls)
        {
            try
            {
                return await PeerDialer.DiscoverAsync(url, options, cancellation).ConfigureAwait(false);
            }
            catch (Exception error) when (!cancellation.IsCancellationRequested)
            {
                last = new($"{url}: {error.Message}", error);
            }
        }

        throw last;
    }

    /// <summary>Queries all URLs concurrently and returns the successful responses.</summary>
    public static async Task<IReadOnlyList<(string Url, ClusterMembers Members)>> QueryAllAsync(
        IReadOnlyList<string> urls, PeerOptions options, CancellationToken cancellation)
    {
        var responses = await Task.WhenAll(urls.Select(async url =>
        {
            try
            {
                return await PeerDialer.DiscoverAsync(url, options, cancellation).ConfigureAwait(false);
            }
            catch (Exception) when (!cancellation.IsCancellationRequested)
            {
                return null;
            }
        })).ConfigureAwait(false);
        return [.. urls.Zip(responses).Where(static pair => pair.Second is not null).Select(static pair => (pair.First, pair.Second!))];
    }
}

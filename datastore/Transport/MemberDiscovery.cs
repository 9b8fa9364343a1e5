// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;
using Raft.Transport.Connections;

namespace Raft.Transport;

/// <summary>Asks running members about their cluster. Used by a member that does not take part in one yet.</summary>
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
    public static Task<IReadOnlyList<(string Url, ClusterMembers Members)>> QueryAllAsync(
        IReadOnlyList<string> urls, PeerOptions options, CancellationToken cancellation) =>
        AskAllAsync<ClusterMembers>(
            urls, async url => await PeerDialer.DiscoverAsync(url, options, cancellation).ConfigureAwait(false), cancellation);

    /// <summary>Returns the versions of those members of <see cref="PeerOptions.ClusterId"/> that respond.</summary>
    public static Task<IReadOnlyList<(string Url, VersionRange Versions)>> QueryVersionsAsync(
        IReadOnlyList<string> urls, PeerOptions options, CancellationToken cancellation) =>
        AskAllAsync(urls, url => PeerDialer.AskVersionsAsync(url, options, cancellation), cancellation);

    private static async Task<IReadOnlyList<(string Url, T Response)>> AskAllAsync<T>(
        IReadOnlyList<string> urls, Func<string, Task<T?>> ask, CancellationToken cancellation)
        where T : class
    {
        var responses = await Task.WhenAll(urls.Select(async url =>
        {
            try
            {
                return await ask(url).ConfigureAwait(false);
            }
            catch (Exception) when (!cancellation.IsCancellationRequested)
            {
                return null;
            }
        })).ConfigureAwait(false);
        return [.. urls.Zip(responses).Where(static pair => pair.Second is not null).Select(static pair => (pair.First, pair.Second!))];
    }
}

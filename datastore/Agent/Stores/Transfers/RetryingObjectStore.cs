// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;

namespace Raft.Agent.Stores.Transfers;

/// <summary>Implements the behaviour that all stores share: names, retries, multipart uploads, resumed downloads and paging.</summary>
/// <param name="keyPrefix">Empty, or a valid name followed by a slash.</param>
internal sealed class RetryingObjectStore(IStoreProvider provider, string keyPrefix, StoreLimits limits, ILogger logger) : IObjectStore
{
    private const int NameBytesMax = 1024;

    private readonly StoreRequests _requests = new(provider, limits, logger);

    /// <summary>Whether a name stays below its prefix, both as a file path and in a URL that a client or a proxy normalizes.</summary>
    public static bool IsValidName(string name) =>
        Encoding.UTF8.GetByteCount(name) <= NameBytesMax
        && !name.Any(static character => character == '\\' || char.IsControl(character))
        && !name.Split('/').Any(static segment => segment is "" or "." or "..");

    public string GetUri(string name) => $"{provider.Uri}/{keyPrefix}{name}";

    public Task<long> UploadAsync(string name, Func<Stream, Task> write, CancellationToken cancellationToken) =>
        UploadStream.RunAsync(provider, _requests, GetKey(name), limits.PartBytes, write, cancellationToken);

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        PutAsync(GetKey(name), content, overwrite: true, cancellationToken);

    public Task<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        PutAsync(GetKey(name), content, overwrite: false, cancellationToken);

    public async Task<Stream> OpenReadAsync(string name, CancellationToken cancellationToken)
    {
        var key = GetKey(name);
        var download = await _requests.GetAsync("read", key, token => provider.GetAsync(key, 0, token), cancellationToken);
        return new DownloadStream(provider, _requests, key, download);
    }

    // Web consoles create placeholders for folders, whose names end with a slash. The filter omits them.
    public IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellationToken) =>
        ReadPagesAsync(prefix, provider.ListAsync, cancellationToken)
            .Where(item => item.Name.StartsWith(keyPrefix + prefix, StringComparison.Ordinal) && IsValidName(item.Name))
            .Select(item => item with { Name = item.Name[keyPrefix.Length..] });

    public Task<DeleteOutcome> DeleteAsync(string name, CancellationToken cancellationToken)
    {
        var key = GetKey(name);
        return _requests.GetAsync("delete", key, token => provider.DeleteAsync(key, token), cancellationToken);
    }

    public async Task<int> AbortAbandonedUploadsAsync(string prefix, DateTimeOffset startedBefore, CancellationToken cancellationToken)
    {
        var abandoned = await ReadPagesAsync(prefix, provider.ListUploadsAsync, cancellationToken)
            .Where(upload => upload.StartedAt < startedBefore)
            .ToListAsync(cancellationToken);
        foreach (var upload in abandoned)
            await _requests.SendAsync("abort an upload in", keyPrefix + prefix, upload.AbortAsync, cancellationToken);
        return abandoned.Count;
    }

    public void Dispose() => provider.Dispose();

    private async Task<bool> PutAsync(string key, ReadOnlyMemory<byte> content, bool overwrite, CancellationToken cancellationToken)
    {
        var written = false;
        await _requests.WriteAsync(
            key, content, async (body, token) => written = await provider.PutAsync(key, body, overwrite, token), cancellationToken);
        return written;
    }

    private async IAsyncEnumerable<T> ReadPagesAsync<T>(
        string prefix,
        Func<ListingQuery, CancellationToken, Task<ListingPage<T>>> list,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // A prefix is valid if it can be completed to a valid name.
        if (!IsValidName(prefix + "x"))
            throw InvalidName(prefix);

        var query = new ListingQuery(keyPrefix + prefix, limits.PageSize, PageToken: null);
        var pageTokens = new HashSet<string>();
        while (true)
        {
            var page = await _requests.GetAsync("list", query.Prefix, token => list(query, token), cancellationToken);
            foreach (var item in page.Items)
                yield return item;
            if (string.IsNullOrEmpty(page.NextPageToken))
                yield break;
            if (!pageTokens.Add(page.NextPageToken))
                throw new ObjectStoreException(StoreFailure.Unavailable, $"cannot list {GetUri(prefix)}: the store repeats a page");
            query = query with { PageToken = page.NextPageToken };
        }
    }

    private string GetKey(string name) => IsValidName(keyPrefix + name) ? keyPrefix + name : throw InvalidName(name);

    private static ObjectStoreException InvalidName(string name) => new(
        StoreFailure.InvalidSettings,
        $"invalid object name {JsonSerializer.Serialize(name[..Math.Min(name.Length, 200)])}: expected a relative path without '..'");
}

// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Client.Reading;

/// <summary>Reads a range in pages of about 1 MiB. Their length adapts, because the API limits only the number of keys.</summary>
public static class RangePager
{
    private const int PageKeysInitial = 16;
    private const int PageKeysMax = 8192;
    private const int PageBytes = 1024 * 1024;

    /// <summary>Reads each page when it is needed.</summary>
    /// <param name="request">The range. Without a revision, each page is read at the current one.</param>
    public static async IAsyncEnumerable<RangeResponse> ReadAsync(RangeRequest request, Func<RangeRequest, Task<RangeResponse>> readAsync)
    {
        var next = new RangeRequest(request) { Limit = PageKeysInitial };
        while (true)
        {
            RangeResponse page;
            try
            {
                page = await readAsync(next);
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted && next.Limit > 1)
            {
                next.Limit = 1;
                continue;
            }

            yield return page;
            if (!page.More)
                yield break;

            next.Key = KeyInterval.After(page.Kvs[^1].Key);
            next.Limit = Math.Clamp(next.Limit * PageBytes / page.CalculateSize(), 1, Math.Min(2 * next.Limit, PageKeysMax));
        }
    }
}

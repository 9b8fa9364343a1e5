// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores;

namespace Raft.Agent.Tests.Stores;

internal static class StoreAssert
{
    public static async Task<ObjectStoreException> FailsAsync(StoreFailure reason, Func<Task> action)
    {
        var exception = await Assert.ThrowsAsync<ObjectStoreException>(action);
        Assert.True(exception.Reason == reason, $"expected {reason}, got {exception.Reason}: {exception}");
        return exception;
    }

    public static async Task ContainsAsync(IObjectStore store, string name, byte[] expected)
    {
        await using var stream = await store.OpenReadAsync(name, default);
        Assert.Equal(expected.Length, stream.Length);
        await ReadsAsync(stream, expected);
    }

    public static async Task ReadsAsync(Stream stream, byte[] expected)
    {
        using var actual = new MemoryStream();
        await stream.CopyToAsync(actual);
        Assert.True(expected.AsSpan().SequenceEqual(actual.ToArray()), "the content differs");
    }

    public static async Task ListsAsync(IObjectStore store, string prefix, params string[] names) => Assert.Equal(
        names.Order(StringComparer.Ordinal),
        await store.ListAsync(prefix, default).Select(static item => item.Name).Order(StringComparer.Ordinal).ToListAsync());
}

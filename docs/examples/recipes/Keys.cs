// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using Google.Protobuf;

namespace Recipes;

internal static class Keys
{
    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>Returns the exclusive end of the keys with a prefix that ends in a slash. The next character is 0.</summary>
    public static ByteString EndOf(string prefix) => Bytes($"{prefix[..^1]}0");

    /// <summary>Returns the smallest key that is greater than this one.</summary>
    public static ByteString After(ByteString key) => ByteString.CopyFrom([.. key.Span, 0]);

    public static RequestOp Put(string key, string value, long lease = 0) =>
        new() { RequestPut = new() { Key = Bytes(key), Value = Bytes(value), Lease = lease } };

    public static RequestOp Get(string key) => new() { RequestRange = new() { Key = Bytes(key) } };

    public static RequestOp Delete(string key) => new() { RequestDeleteRange = new() { Key = Bytes(key) } };
}

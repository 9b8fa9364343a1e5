// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using Google.Protobuf;

namespace Recipes;

internal static class Keys
{
    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>Returns the exclusive end of the keys with a prefix that ends in a slash. The next character is 0.</summary>
    public static ByteString EndOf(string prefix) => Bytes($"{prefix[..^1]}0");

    public static RequestOp Put(string key, string value) => new() { RequestPut = new() { Key = Bytes(key), Value = Bytes(value) } };
}

// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Server.Api.Gateway;

namespace Raft.ServerComponents.Tests;

public sealed class JsonResponseTests
{
    [Fact]
    public void The_parts_of_a_response_are_small_and_add_up_to_the_whole()
    {
        var random = new Random(1);
        int[] sizes = [0, 1, 100, JsonResponse.PartBytes, JsonResponse.PartBytes + 1, 2 * JsonResponse.PartBytes, 1_000_001];
        var pairs = sizes.Concat(Enumerable.Repeat(10, 5_000)).Select(size => new Protocol.Etcd.KeyValue { Value = CreateValue(size) });
        var range = new ResponseOp { ResponseRange = new() { Kvs = { pairs }, More = true } };
        var nested = new ResponseOp { ResponseTxn = new() { Responses = { range } } };
        var response = new TxnResponse { Succeeded = true, Responses = { range, nested } };

        var parts = JsonResponse.FormatInParts(response).Select(static part => (Json: part.Json.ToArray(), part.IsLast)).ToList();

        Assert.Equal(JsonResponse.Format(response, isStreamed: false).ToArray(), parts.SelectMany(static part => part.Json).ToArray());
        Assert.Equal(parts.Count - 1, parts.FindIndex(static part => part.IsLast));
        Assert.All(parts, static part => Assert.InRange(part.Json.Length, 1, 3 * JsonResponse.PartBytes));

        ByteString CreateValue(int size)
        {
            var bytes = new byte[size];
            random.NextBytes(bytes);
            return ByteString.CopyFrom(bytes);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using CsCheck;
using Google.Protobuf;
using Raft.KeyValue.Reading;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

public sealed class ListTests
{
    private static readonly int[] Sizes = [0, 1, 120, 512, 513, 16_380, 70_000, ListPart.BytesMax - 20, ListPart.BytesMax + 1];

    [Theory]
    [InlineData(ClusterVersion.Initial)]
    [InlineData(ClusterVersion.Latest)]
    public void A_list_has_the_same_bytes_as_a_range_even_if_its_values_are_compacted_meanwhile(uint version) =>
        Gen.Int.Seeded().Sample(seed =>
        {
            var (store, random) = (new TestStore(version: version), new Random(seed));
            store.Do<LeaseGrantResponse>(new LeaseGrantRequest { ID = -1, TTL = 60 });
            for (var change = 0; change < 25; change++)
            {
                var (key, value) = ($"k{random.Next(15)}", new string((char)('a' + change), Sizes[random.Next(Sizes.Length)]));
                if (random.Next(6) == 0)
                    store.Delete(key);
                else
                    store.Do<PutResponse>(new PutRequest { Key = Bytes(key), Value = Bytes(value), Lease = -random.Next(2) });
            }

            var request = new RangeRequest
            {
                Key = Bytes("k"),
                RangeEnd = Bytes(random.Next(2) == 0 ? "\0" : "k5"),
                Limit = random.Next(-1, 12),
                KeysOnly = random.Next(3) == 0,
                Revision = random.Next(2) * random.NextInt64(store.Revision),
            };
            var expected = store.Range(request).ToByteString();
            using var view = store.Store.OpenView();
            var (result, parts) = view.List(request);
            store.Delete("k", "l");
            store.Compact(store.Revision);
            store.DeleteCompacted();

            var written = new ArrayBufferWriter<byte>();
            new RangeResponse { Header = result.Response!.Header }.WriteTo(written);
            foreach (var part in parts)
            {
                view.Fill(part, result.Response.Count);
                part.MoveTo(written);
            }

            new RangeResponse(result.Response) { Header = null }.WriteTo(written);
            Assert.True(written.WrittenSpan.SequenceEqual(expected.Span), $"{request}");
        }, iter: RandomCases.Scale(200));

    [Fact]
    public void A_list_reports_the_size_and_the_work_of_its_values_before_it_loads_them()
    {
        var (store, bytes, isLong) = (new TestStore(), 0, false);
        for (var key = 0; key < 1_500; key++)
            store.Put($"k{key}", new string('v', 600));
        using var view = store.Store.OpenView();

        var (_, parts) = view.List(
            new() { Key = Bytes("k"), RangeEnd = Bytes("l") }, read: new TestObserver(() => isLong = true, part => bytes += part));

        Assert.Equal(1_500, parts.Sum(part => part.Gaps));
        Assert.Equal(store.Range("k", "l").Kvs.Sum(pair => pair.CalculateSize()), bytes);
        Assert.True(isLong);
    }
}

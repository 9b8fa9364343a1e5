// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using Raft.KeyValue.Tests;
using Raft.Protocol.Etcd;
using Raft.Server.Rpc;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.ServerComponents.Tests;

public sealed class ListTransferTests
{
    [Theory]
    [InlineData(200_000, false)]
    [InlineData(200_000, true)]
    [InlineData(200_001, true)]
    public async Task Sending_starts_during_the_read_which_ends_without_the_client_and_leaves_a_valid_message(int valueBytes, bool fails)
    {
        var (store, transfer, read, pipe) = (new TestStore(), new ListTransfer(), new TaskCompletionSource(), new Pipe());
        store.Put("a", new string('a', valueBytes));
        store.Put("b", new string('b', valueBytes));
        using var view = store.Store.OpenView();
        var (result, parts) = view.List(new() { Key = Bytes("a"), RangeEnd = Bytes("c") });
        var scanned = transfer.FollowAsync(read.Task);
        Assert.Equal([0, 1], transfer.Begin(result.Response!, parts));
        var unsent = transfer.StartSending(pipe.Writer, await scanned);

        Fill(0);
        var first = (await pipe.Reader.ReadAsync(TestContext.Current.CancellationToken)).Buffer;
        Assert.Equal(unsent.Bytes, MessageFrame.ReadLength(first));
        if (fails)
        {
            read.SetException(new IOException());
        }
        else
        {
            Fill(1);
            read.SetResult();
        }

        Assert.Equal(fails, await Record.ExceptionAsync(() => transfer.Reading) is IOException);
        Assert.False(unsent.Writing.IsCompleted);

        pipe.Reader.AdvanceTo(first.Start, first.End);
        await unsent.Writing;
        await pipe.Writer.CompleteAsync();
        Assert.True(pipe.Reader.TryRead(out var all) && MessageFrame.IsSingleUncompressed(all.Buffer));
        var response = RangeResponse.Parser.ParseFrom(all.Buffer.Slice(MessageFrame.PrefixBytes));
        Assert.Equal(store.Range("a", fails ? "b" : "c").Kvs, response.Kvs);
        Assert.Equal(fails, response.More);

        void Fill(int part)
        {
            view.Fill(parts[part], rangeKeys: 2);
            transfer.ReportFilled(part);
        }
    }
}

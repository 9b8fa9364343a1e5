// SPDX-License-Identifier: Apache-2.0

using Raft.Server;

namespace Raft.ServerComponents.Tests;

public sealed class LongWorkTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Work_never_waits_for_other_work_although_threads_are_reused()
    {
        for (var count = 1; count <= 12; count++)
        {
            using var all = new Barrier(count);

            var work = Enumerable.Range(0, count).Select(_ => LongWork.RunAsync(() => all.SignalAndWait(TimeSpan.FromMinutes(1)), Stop));

            Assert.All(await Task.WhenAll(work), Assert.True);
        }
    }

    [Fact]
    public async Task Work_leaves_the_thread_pool_but_its_own_tasks_do_not()
    {
        var place = await LongWork.RunAsync(static () => (Thread.CurrentThread.IsThreadPoolThread, TaskScheduler.Current), Stop);

        Assert.Equal((false, TaskScheduler.Default), place);
    }
}

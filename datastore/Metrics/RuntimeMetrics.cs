// SPDX-License-Identifier: Apache-2.0

using System.Runtime;

namespace Raft.Metrics;

/// <summary>The metrics of the .NET runtime, with the names that OpenTelemetry's Prometheus exporter gives them.</summary>
internal static class RuntimeMetrics
{
    private static readonly string[] Generations = ["gen0", "gen1", "gen2", "loh", "poh"];

    public static void AddTo(MetricSet all)
    {
        AddMemory(all);
        AddThreads(all);
        AddCode(all);
    }

    private static void AddMemory(MetricSet all)
    {
        all.ObserveCounter("dotnet_gc_collections_total", "Garbage collections.", static () => GC.CollectionCount(0));
        all.ObserveCounter(
            "dotnet_gc_pause_time_seconds_total", "Total time that the process was paused by garbage collections.",
            static () => GC.GetTotalPauseDuration().TotalSeconds);
        all.ObserveCounter(
            "dotnet_gc_heap_total_allocated_bytes_total", "Bytes allocated on the managed heap.", static () => GC.GetTotalAllocatedBytes());
        all.ObserveGauge(
            "dotnet_gc_last_collection_heap_size_bytes", "Size of the managed heap after the last collection.",
            static () => GC.GetGCMemoryInfo().HeapSizeBytes);
        all.ObserveGauge(
            "dotnet_gc_last_collection_memory_committed_size_bytes", "Memory committed for the managed heap at the last collection.",
            static () => GC.GetGCMemoryInfo().TotalCommittedBytes);
        all.ObserveGauges(
            "dotnet_gc_last_collection_heap_fragmentation_size_bytes", "Unused space in the managed heap after the last collection.",
            ["gc_heap_generation"],
            static () => Generations.Zip(
                GC.GetGCMemoryInfo().GenerationInfo.ToArray(), (name, heap) => (new[] { name }, (double)heap.FragmentationAfterBytes)));
        all.ObserveGauge("dotnet_process_memory_working_set_bytes", "Resident memory in bytes.", static () => Environment.WorkingSet);
    }

    private static void AddThreads(MetricSet all)
    {
        all.ObserveGauge("dotnet_thread_pool_threads", "Threads in the thread pool.", static () => ThreadPool.ThreadCount);
        all.ObserveGauge(
            "dotnet_thread_pool_queue_length", "Work items queued in the thread pool.",
            static () => ThreadPool.PendingWorkItemCount);

        // The runtime declares these two as counters, although they can decrease.
        all.ObserveCounter(
            "dotnet_thread_pool_thread_count_total", "Same as dotnet_thread_pool_threads.", static () => ThreadPool.ThreadCount);
        all.ObserveCounter(
            "dotnet_thread_pool_queue_length_total", "Same as dotnet_thread_pool_queue_length.",
            static () => ThreadPool.PendingWorkItemCount);
        all.ObserveCounter(
            "dotnet_thread_pool_work_item_count_total", "Completed work items.", static () => ThreadPool.CompletedWorkItemCount);
        all.ObserveCounter("dotnet_monitor_lock_contentions_total", "Waits for a lock.", static () => Monitor.LockContentionCount);
        all.ObserveGauge("dotnet_timer_count", "Active timers.", static () => Timer.ActiveCount);
        all.ObserveGauge("dotnet_process_cpu_count", "Processors available to the process.", static () => Environment.ProcessorCount);
        all.ObserveCounters(
            "dotnet_process_cpu_time_seconds_total", "CPU time by mode.", ["cpu_mode"],
            static () =>
                [(["user"], Environment.CpuUsage.UserTime.TotalSeconds), (["system"], Environment.CpuUsage.PrivilegedTime.TotalSeconds)]);
    }

    private static void AddCode(MetricSet all)
    {
        all.ObserveGauge("dotnet_assembly_count", "Loaded assemblies.", static () => AppDomain.CurrentDomain.GetAssemblies().Length);
        all.ObserveCounter(
            "dotnet_jit_compilation_time_seconds_total", "Time in the JIT compiler; 0 in a native binary.",
            static () => JitInfo.GetCompilationTime().TotalSeconds);
        all.ObserveCounter(
            "dotnet_jit_compiled_il_size_bytes_total", "Bytes that the JIT compiler has read.", static () => JitInfo.GetCompiledILBytes());
        all.ObserveCounter(
            "dotnet_jit_compiled_methods_total", "Methods compiled at run time.", static () => JitInfo.GetCompiledMethodCount());
        all.ObserveInfo(
            "target_info", "Name of the program.", "service_name", static () => $"unknown_service:{AppDomain.CurrentDomain.FriendlyName}");

        var exceptions = all.Counters("dotnet_exceptions_total", "Thrown exceptions, including handled ones.", "error_type");
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
        {
            try
            {
                if (thrown.Exception is not OutOfMemoryException)
                {
                    exceptions.With(thrown.Exception.GetType().Name).Add(1);
                }
            }
            catch (OutOfMemoryException)
            {
                // Counting allocates, and an exception from this handler would end the process.
            }
        };
    }
}

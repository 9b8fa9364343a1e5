// SPDX-License-Identifier: Apache-2.0

using Spectre.Console;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>Writes text for people. Without a terminal, it has no colours and is not wrapped.</summary>
internal static class Terminal
{
    /// <summary>Keeps text from resources on one line, and from controlling the terminal.</summary>
    public static string Clean(string? text) => string.Concat((text ?? "-").Trim().Select(letter => char.IsControl(letter) ? ' ' : letter));

    public static void Line(string text, Style? style = null)
    {
        if (Console.IsOutputRedirected || style is null)
            Console.WriteLine(text);
        else
            AnsiConsole.Write(new Text(text + "\n", style));
    }

    /// <summary>Writes columns as <c>kubectl get</c> does.</summary>
    /// <param name="plain">Receives the text instead of standard output.</param>
    public static void Table(string[] header, IEnumerable<object?[]> rows, TextWriter? plain = null)
    {
        var lines = rows.Select(row => row.Select(cell => Clean(cell?.ToString())).ToArray()).Prepend(header).ToList();
        var widths = header.Select((_, column) => lines.Max(line => line[column].Length)).ToList();
        foreach (var line in lines)
        {
            var text = string.Join("   ", line.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd();
            if (plain is not null)
                plain.WriteLine(text);
            else
                Line(text, line == header ? new Style(decoration: Decoration.Bold) : (Style?)null);
        }
    }

    /// <summary>Shows progress on standard error: a spinner on a terminal, and otherwise one line per change.</summary>
    public static Task ShowProgressAsync(Func<Action<string>, Task> run) => Console.IsErrorRedirected
        ? run(text => Console.Error.WriteLine(Clean(text)))
        : AnsiConsole.Create(new() { Out = new AnsiConsoleOutput(Console.Error) }).Status()
            .StartAsync("waiting", status => run(text => status.Status(Markup.Escape(Clean(text)))));
}
